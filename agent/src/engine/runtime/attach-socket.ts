import { closeSync, readSync } from 'node:fs';
import { Socket } from 'node:net';
import { PassThrough, Writable } from 'node:stream';
import { callbackify } from 'node:util';

import { isErrno } from '@skep/io/fs';
import { SwarmError } from '@skep/kernel';

import type { AttachedStreams } from '../api/container-api.ts';
import { whenAccepted } from './accepted-peer.ts';
import { connectSeqPacket, duplicate } from './system-calls.ts';

/** The size of conmon's socket buffer. Larger packets would be truncated. */
const PACKET_BYTES_MAX = 32 * 1024;
const STDOUT_MARK = 2;
const STDERR_MARK = 3;

interface PipeHandle {
  open(fd: number): number;
}

interface PipeBinding {
  readonly Pipe: new (type: number) => PipeHandle;
  readonly constants: { readonly SOCKET: number };
}

/**
 * Wraps a SOCK_SEQPACKET descriptor. Node opens only stream sockets, but its pipe handle works on any descriptor, one
 * packet at a time. That class is internal, so Node's version is pinned and an integration test covers it.
 */
function wrapDescriptor(fd: number): Socket {
  const binding = (process as unknown as { binding(name: string): PipeBinding }).binding('pipe_wrap');
  const handle = new binding.Pipe(binding.constants.SOCKET);
  handle.open(fd);
  const options = { handle, allowHalfOpen: true, readable: true, writable: true };
  return new Socket(options as unknown as ConstructorParameters<typeof Socket>[0]);
}

export interface AttachSocketOptions {
  readonly stdin: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly tty: boolean;
}

/**
 * Connects to conmon's attach socket in a bundle and demultiplexes stdout and stderr by each packet's first byte. A
 * slow reader applies backpressure to conmon and the container. `accepted` resolves once conmon has accepted the
 * connection; a process that starts earlier may exit before conmon sees the client.
 */
export function openAttachSocket(
  bundle: string,
  streams: AttachSocketOptions,
): AttachedStreams & { readonly accepted: Promise<void> } {
  const stdout = new PassThrough();
  const stderr = streams.tty ? undefined : new PassThrough();
  if (!streams.stdout) {
    stdout.resume();
  }
  if (!streams.stderr) {
    stderr?.resume();
  }
  const end = (): void => {
    stdout.end();
    stderr?.end();
  };
  const deliver = (packet: Buffer): PassThrough | undefined => {
    const isOutput = packet[0] === STDOUT_MARK || packet[0] === STDERR_MARK;
    const target = packet[0] === STDERR_MARK && stderr !== undefined ? stderr : stdout;
    const isDeliverable = isOutput && !target.writableEnded;
    return isDeliverable && !target.write(packet.subarray(1)) ? target : undefined;
  };
  const fd = connectSeqPacket(bundle, 'attach');
  const accepted = whenAccepted(fd).catch(() => undefined);
  const connection = new Connection(fd, deliver, end);
  const stdin = streams.stdin ? packetWriter(connection.socket, streams.tty) : undefined;
  return {
    accepted,
    stdout,
    stderr,
    stdin,
    detach: () => {
      end();
      afterWriting(stdin, () => {
        connection.close();
      });
    },
  };
}

/** How long a detach waits for a process that does not read its input. */
const FLUSH_TIMEOUT_MS = 1000;

/** Calls `then` once the pending input has been written. */
function afterWriting(stdin: Writable | undefined, then: () => void): void {
  if (stdin === undefined || stdin.writableLength === 0) {
    then();
    return;
  }
  const timer = setTimeout(then, FLUSH_TIMEOUT_MS);
  stdin.write(Buffer.alloc(0), () => {
    clearTimeout(timer);
    then();
  });
}

/**
 * Reads a socket until EOF. Node destroys a socket on its first error, but two errors can precede the EOF: a failed
 * write after the process closed its input, and a reset when conmon exits with unread input. The kernel reports that
 * reset ahead of the queued packets.
 */
class Connection {
  /** The socket to write input to. */
  readonly socket: Socket;
  readonly #deliver: (packet: Buffer) => PassThrough | undefined;
  readonly #end: () => void;
  #current: Socket;
  #isClosed = false;

  /** `deliver` returns the stream that must drain before more is read, if any. */
  constructor(fd: number, deliver: (packet: Buffer) => PassThrough | undefined, end: () => void) {
    this.#deliver = deliver;
    this.#end = end;
    this.socket = this.#read(fd);
    this.#current = this.socket;
  }

  close(): void {
    this.#isClosed = true;
    this.#current.destroy();
  }

  #read(fd: number): Socket {
    const spare = duplicate(fd);
    const socket = wrapDescriptor(fd);
    let isContinued = false;
    socket.on('data', (packet: Buffer) => {
      const full = this.#deliver(packet);
      if (full !== undefined) {
        socket.pause();
        full.once('drain', () => socket.resume());
      }
    });
    socket.on('end', this.#end);
    socket.on('error', () => {
      const { packets, isOpen } = readPendingPackets(spare);
      for (const packet of packets) {
        this.#deliver(packet);
      }
      if (isOpen && !this.#isClosed) {
        isContinued = true;
        this.#current = this.#read(duplicate(spare));
      }
    });
    socket.on('close', () => {
      closeSync(spare);
      if (!isContinued) {
        this.#end();
      }
    });
    return socket;
  }
}

/** Reads the queued packets, which the socket buffer bounds, and reports whether more may follow. */
function readPendingPackets(fd: number): { readonly packets: readonly Buffer[]; readonly isOpen: boolean } {
  const packets: Buffer[] = [];
  const buffer = Buffer.alloc(2 * PACKET_BYTES_MAX);
  let hasReset = false;
  for (;;) {
    try {
      const length = readSync(fd, buffer);
      if (length === 0) {
        return { packets, isOpen: false };
      }
      packets.push(Buffer.from(buffer.subarray(0, length)));
    } catch (error: unknown) {
      // The kernel reports a reset only once, to the first call.
      const isFirstReset = !hasReset && isErrno(error, 'ECONNRESET');
      if (!isFirstReset) {
        return { packets, isOpen: isErrno(error, 'EAGAIN') };
      }
      hasReset = true;
    }
  }
}

/**
 * Splits input into packets that fit conmon's buffer. Ending the stream closes the process's stdin, unless it is a
 * terminal.
 */
function packetWriter(socket: Socket, tty: boolean): Writable {
  const send = (packet: Buffer): Promise<void> =>
    new Promise((resolve, reject) => {
      socket.write(packet, (error) => {
        if (error === undefined || error === null) {
          resolve();
        } else {
          reject(new SwarmError('unavailable', 'the container closed its stdin', { cause: error }));
        }
      });
    });
  const write = async (chunk: Buffer, _encoding: BufferEncoding): Promise<void> => {
    for (let offset = 0; offset < chunk.length; offset += PACKET_BYTES_MAX) {
      await send(chunk.subarray(offset, offset + PACKET_BYTES_MAX));
    }
  };
  const writer = new Writable({
    decodeStrings: true,
    write: callbackify(write),
    final(callback) {
      if (tty) {
        callback();
      } else {
        socket.end(() => {
          callback();
        });
      }
    },
  });
  // The process may close its input early. Writers get the error through their callbacks.
  writer.on('error', () => undefined);
  return writer;
}
