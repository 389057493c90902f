import type { Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { ioctl } from '@skep/io/libc/socket';
import { sleep } from '@skep/io/timers';
import { backoffMs } from '@skep/kernel';

import { connectionError, type LogConnection } from './log-connection.ts';
import type { Batch } from './log-encoder.ts';

const SIOCOUTQ = 0x5411;
const CONNECT_TIMEOUT_MS = 10_000;
const ACK_TIMEOUT_MS = 60_000;
const KEEPALIVE_MS = 30_000;
/** A proxy without a backend, or a server that rejects the client certificate, accepts first and closes then. */
const SETTLE_MS = 100;
const POLL = { baseMs: 0.25, maxMs: 100 };
const RESPONSE_BYTES_MAX = 1024;

/** A TCP, TLS or Unix stream connection. */
export class StreamConnection implements LogConnection {
  readonly #socket: Socket;
  #error: Error | undefined;
  #isConnected = false;
  #isSettled = false;
  #response = '';

  /** @param event the event with which the connecting socket becomes usable. */
  constructor(socket: Socket, event: 'connect' | 'secureConnect') {
    this.#socket = socket;
    const closed = (): void => {
      this.#error ??= connectionError('ECONNRESET', 'the log receiver closed the connection');
    };
    socket.once(event, () => {
      this.#isConnected = true;
      socket.setKeepAlive(true, KEEPALIVE_MS).setNoDelay(true);
    });
    socket.on('error', (error) => (this.#error ??= error));
    socket.on('end', closed).on('close', closed);
    socket.on('data', (data: Buffer) => {
      this.#response = (this.#response + data.toString('latin1')).slice(-RESPONSE_BYTES_MAX);
    });
  }

  get isBroken(): boolean {
    return this.#error !== undefined;
  }

  /** Resolves once the receiver has accepted the connection. */
  async established(): Promise<void> {
    if (!this.#isSettled) {
      await this.#until(() => this.#isConnected, CONNECT_TIMEOUT_MS);
      await sleep(SETTLE_MS);
      this.#isSettled = true;
    }
    this.#throwIfBroken();
  }

  async send({ packets, ack }: Batch): Promise<void> {
    await this.established();
    await new Promise<void>((resolve, reject) => {
      this.#socket.write(packets.join(''), 'latin1', (error) =>
        error ? reject(this.#error ?? error) : resolve(),
      );
    });
    if (ack === undefined) {
      // Bytes in this host's socket buffer would be lost if the receiver's host has failed.
      await this.#until(() => this.#unsentBytes() === 0, Infinity);
      // A Unix socket that is closed with unread data also has none left.
      await nextTurn();
      this.#throwIfBroken();
    } else {
      await this.#until(() => this.#response.includes(ack), ACK_TIMEOUT_MS);
    }
    packets.length = 0;
  }

  close(): void {
    // Servers log an error if a TLS connection ends without its closing alert.
    if (this.#isConnected && !this.isBroken && this.#socket.writableLength === 0) {
      this.#socket.unref().destroySoon();
    } else {
      this.#socket.destroy();
    }
    this.#error ??= connectionError('ECANCELED', 'the log is closed');
  }

  async #until(isMet: () => boolean, timeoutMs: number): Promise<void> {
    const deadlineMs = performance.now() + timeoutMs;
    for (let retry = 0; !isMet(); retry += 1) {
      this.#throwIfBroken();
      if (performance.now() > deadlineMs) {
        throw connectionError(
          'ETIMEDOUT',
          `the log receiver did not respond within ${String(timeoutMs / 1000)}s`,
        );
      }
      await sleep(Math.ceil(backoffMs(retry, POLL)));
    }
  }

  #throwIfBroken(): void {
    if (this.#error !== undefined) {
      throw this.#error;
    }
  }

  /** Returns the bytes that the peer has not acknowledged, or undefined if the socket is closed. */
  #unsentBytes(): number | undefined {
    const fd = (this.#socket as { _handle?: { fd?: number } | null })._handle?.fd;
    const count = Buffer.alloc(4);
    return fd !== undefined && ioctl(fd, SIOCOUTQ, count) === 0 ? count.readInt32LE() : undefined;
  }
}
