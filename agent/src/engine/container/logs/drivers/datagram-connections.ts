import { createSocket, type Socket } from 'node:dgram';
import type { LookupAddress } from 'node:dns';

import { errnoName } from '@skep/io/libc/errno';
import { close } from '@skep/io/libc/file';
import { connect, send, socket } from '@skep/io/libc/socket';
import { sleep } from '@skep/io/timers';
import { backoffMs } from '@skep/kernel';

import { connectionError, type LogConnection } from './log-connection.ts';
import type { Batch } from './log-encoder.ts';

const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const SOCK_NONBLOCK = 0o4000;
const SOCK_CLOEXEC = 0o2000000;
const FULL_QUEUE_BACKOFF = { baseMs: 1, maxMs: 100 };

/** UDP has no flow control, so a backlog is sent in bursts that fit a receiver's default socket buffer. */
const BURST_INTERVAL_MS = 1;
/** How long a new socket waits for the ICMP error of a closed port. */
const SETTLE_MS = 250;

/** A Unix datagram socket, which Node.js does not support. It is reliable, and blocks when the receiver is behind. */
export class UnixDatagramConnection implements LogConnection {
  readonly isBroken = false;
  readonly #path: string;
  #fd: number;

  constructor(path: string) {
    const address = Buffer.from(`\0\0${path}\0`);
    address.writeUInt16LE(AF_UNIX, 0);
    this.#path = path;
    this.#fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (this.#fd < 0 || connect(this.#fd, address, address.length) !== 0) {
      const code = errnoName();
      this.close();
      throw connectionError(code, `connect ${code} ${path}`);
    }
  }

  async send({ packets }: Batch): Promise<void> {
    let sent = 0;
    try {
      for (let retry = 0; sent < packets.length;) {
        const bytes = Buffer.from(packets[sent] ?? '', 'latin1');
        const code = send(this.#fd, bytes, bytes.length, 0) < 0 ? errnoName() : undefined;
        if (code === undefined) {
          sent += 1;
          retry = 0;
        } else if (code === 'EAGAIN') {
          await sleep(backoffMs(retry++, FULL_QUEUE_BACKOFF));
        } else {
          throw connectionError(code, `send ${code} ${this.#path}`);
        }
      }
    } finally {
      packets.splice(0, sent);
    }
  }

  close(): void {
    if (this.#fd >= 0) {
      close(this.#fd);
    }
    this.#fd = -1;
  }
}

/** A connected UDP socket. It fails when the receiver's host reports that the port is closed. */
export class UdpConnection implements LogConnection {
  readonly #socket: Socket;
  readonly #connected: Promise<void>;
  readonly #burstDatagrams: number;
  #error: Error | undefined;
  #isSettled = false;
  #isClosed = false;

  constructor({ address, family }: LookupAddress, port: number, burstDatagrams: number) {
    this.#burstDatagrams = burstDatagrams;
    this.#socket = createSocket(family === 6 ? 'udp6' : 'udp4');
    this.#connected = new Promise((resolve) => {
      this.#socket.once('connect', resolve).once('close', resolve);
      this.#socket.on('error', (error) => {
        this.#error ??= error;
        resolve();
      });
    });
    this.#socket.connect(port, address);
  }

  get isBroken(): boolean {
    return this.#error !== undefined;
  }

  async send({ packets }: Batch): Promise<void> {
    await this.#connected;
    while (packets.length > 0 && !this.isBroken) {
      const burst = packets.slice(0, this.#burstDatagrams);
      await Promise.all(burst.map((packet) => this.#sendOne(packet)));
      await sleep(this.#isSettled ? BURST_INTERVAL_MS : SETTLE_MS);
      this.#isSettled = true;
      packets.splice(0, this.#error === undefined ? burst.length : 0);
    }
    if (this.#error !== undefined) {
      throw this.#error;
    }
  }

  close(): void {
    if (!this.#isClosed) {
      this.#isClosed = true;
      this.#socket.close();
    }
  }

  #sendOne(packet: string): Promise<void> {
    return new Promise((resolve) => {
      this.#socket.send(Buffer.from(packet, 'latin1'), (error) => {
        this.#error ??= error ?? undefined;
        resolve();
      });
    });
  }
}
