import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls';

import { SwarmError } from '@skep/kernel';

import { resolvesWithin } from '../timers.ts';

/** The size of a TLS record. */
const READ_BYTES = 16 * 1024;
const HEAD_BYTES_MAX = 16 * 1024;
/** A body is delivered in chunks of at least this size, and the socket pauses until they are consumed. */
const CHUNK_BYTES = 256 * 1024;
const HEAD_END = '\r\n\r\n';

export interface ResponseHead {
  readonly status: number;
  /** By lowercase name. */
  readonly headers: ReadonlyMap<string, string>;
  readonly sizeBytes: number;
}

/**
 * An HTTP/1.1 connection over TLS for GET requests whose responses have a `content-length`. It receives into one buffer.
 * Streams allocate and dispatch each TLS record, which costs several times as much as decrypting and hashing it.
 */
export class DownloadConnection {
  readonly socket: TLSSocket;
  #buffer = Buffer.allocUnsafeSlow(2 * READ_BYTES);
  #filledBytes = 0;
  #waiter: { readonly bytes: number; readonly wake: () => void } | undefined;
  #isConnected = false;
  #failure: Error | undefined;

  constructor(options: ConnectionOptions) {
    const onread = {
      buffer: Buffer.allocUnsafeSlow(READ_BYTES),
      callback: (length: number, bytes: Uint8Array): boolean => this.#receive(bytes.subarray(0, length)),
    };
    this.socket = connect({ ...options, onread } as ConnectionOptions).setNoDelay();
    this.socket.on('secureConnect', () => {
      this.#isConnected = true;
      this.#waiter?.wake();
    });
    this.socket.on('error', (error: Error) => this.destroy(error));
    this.socket.on('end', () => this.destroy()).on('close', () => this.destroy());
  }

  /** Whether the connection is open and has no unread data. */
  get isIdle(): boolean {
    return this.#failure === undefined && this.#filledBytes === 0;
  }

  destroy(cause: Error = new SwarmError('unavailable', 'the connection was closed')): void {
    this.#failure ??= cause;
    this.socket.destroy();
    this.#waiter?.wake();
  }

  /** Waits for the TLS handshake. */
  async connected(timeoutMs: number): Promise<void> {
    await this.#wait(0, timeoutMs);
    if (this.#failure !== undefined || !this.#isConnected) {
      throw this.#failure ?? timeoutError(timeoutMs);
    }
  }

  async get(
    path: string,
    headers: Readonly<Record<string, string>>,
    timeoutMs: number,
  ): Promise<ResponseHead> {
    const lines = Object.entries(headers).map(([name, value]) => `\r\n${name}: ${value}`);
    this.socket.write(`GET ${path} HTTP/1.1${lines.join('')}${HEAD_END}`);
    const deadlineMs = performance.now() + timeoutMs;
    for (;;) {
      const end = this.#buffer.subarray(0, Math.min(this.#filledBytes, HEAD_BYTES_MAX)).indexOf(HEAD_END);
      if (end >= 0) {
        const head = parseHead(this.#buffer.toString('latin1', 0, end));
        this.#consume(end + HEAD_END.length);
        return head;
      }
      if (this.#filledBytes >= HEAD_BYTES_MAX) {
        throw new SwarmError('unavailable', 'the response headers are too large');
      }
      if (!(await this.#fill(this.#filledBytes + 1, deadlineMs - performance.now()))) {
        throw this.#failure ?? timeoutError(timeoutMs);
      }
    }
  }

  /** Each chunk is valid until the next one is requested. Fails if no data arrives for `timeoutMs`. */
  async *body(sizeBytes: number, timeoutMs: number): AsyncGenerator<Buffer> {
    for (let remaining = sizeBytes; remaining > 0;) {
      await this.#fill(Math.min(remaining, CHUNK_BYTES), timeoutMs);
      const length = Math.min(remaining, this.#filledBytes);
      if (length === 0) {
        throw this.#failure ?? timeoutError(timeoutMs);
      }
      yield this.#buffer.subarray(0, length);
      this.#consume(length);
      remaining -= length;
    }
  }

  /** Returns false to pause the socket. The records that it has already read still arrive. */
  #receive(bytes: Uint8Array): boolean {
    const filledBytes = this.#filledBytes + bytes.length;
    if (filledBytes > this.#buffer.length) {
      const grown = Buffer.allocUnsafeSlow(2 * this.#buffer.length);
      this.#buffer.copy(grown);
      this.#buffer = grown;
    }
    this.#buffer.set(bytes, this.#filledBytes);
    this.#filledBytes = filledBytes;
    if (this.#waiter !== undefined && filledBytes >= this.#waiter.bytes) {
      this.#waiter.wake();
    }
    return filledBytes < CHUNK_BYTES;
  }

  #consume(bytes: number): void {
    this.#buffer.copyWithin(0, bytes, this.#filledBytes);
    this.#filledBytes -= bytes;
  }

  /** Returns whether the buffer holds `bytes` before the timeout and before the connection fails. */
  async #fill(bytes: number, timeoutMs: number): Promise<boolean> {
    if (this.#filledBytes < bytes) {
      const waiting = this.#wait(bytes, timeoutMs);
      this.socket.resume();
      await waiting;
    }
    return this.#filledBytes >= bytes;
  }

  async #wait(bytes: number, timeoutMs: number): Promise<void> {
    if (this.#failure === undefined) {
      await resolvesWithin(new Promise<void>((wake) => (this.#waiter = { bytes, wake })), timeoutMs);
      this.#waiter = undefined;
    }
  }
}

function parseHead(text: string): ResponseHead {
  const [statusLine = '', ...lines] = text.split('\r\n');
  const status = /^HTTP\/1\.1 (\d{3})(?: |$)/.exec(statusLine)?.[1];
  const headers = new Map(
    lines.map((line) => {
      const colon = line.indexOf(':');
      return [line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim()];
    }),
  );
  const length = headers.get('content-length') ?? '';
  if (status === undefined || !/^\d{1,15}$/.test(length) || headers.has('transfer-encoding')) {
    throw new SwarmError('unavailable', 'the response is not HTTP/1.1 with a content length');
  }
  return { status: Number(status), headers, sizeBytes: Number(length) };
}

function timeoutError(timeoutMs: number): SwarmError {
  return new SwarmError('unavailable', `timed out after ${String(timeoutMs / 1000)}s`);
}
