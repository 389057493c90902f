import type { IncomingMessage } from 'node:http';

import { trackCopiedBytes } from '@skep/io/buffer-gc';
import { SwarmError } from '@skep/kernel';

import type { TransferClient } from '../transfer/transfer-client.ts';
import { HEADERS, decodeError } from '../transfer/transfer-protocol.ts';
import { KEEPALIVE_MS, UPDATE_BYTES_MAX, Update } from './replication-protocol.ts';

const NEWLINE = 0x0a;
/** A primary that has crashed closes no connection. `btrfs send` has no keepalive, and a receiver can be slow. */
const TIMEOUT_MS = { update: 3 * KEEPALIVE_MS, stream: 60_000 } as const;

/** Reads the response of a primary. Each method throws the primary's error, or that of the connection. */
export class PollResponse {
  readonly #client: TransferClient;
  readonly #response: IncomingMessage;
  readonly #chunks: AsyncIterator<Buffer>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(client: TransferClient, response: IncomingMessage) {
    this.#client = client;
    this.#response = response;
    this.#chunks = (response as AsyncIterable<Buffer>)[Symbol.asyncIterator]();
    this.#setTimeout(TIMEOUT_MS.update);
  }

  /** Returns undefined at the end of the response. */
  async nextUpdate(): Promise<Update | undefined> {
    for (;;) {
      const end = this.#rest.indexOf(NEWLINE);
      if (end >= 0) {
        const line = this.#rest.toString('utf8', 0, end);
        this.#rest = this.#rest.subarray(end + 1);
        if (line !== '') {
          return Update.parse(JSON.parse(line));
        }
        continue;
      }
      if (this.#rest.length > UPDATE_BYTES_MAX) {
        throw new SwarmError('too_large', 'the description of the snapshot is too large');
      }
      const chunk = await this.#read();
      if (chunk === undefined) {
        return undefined;
      }
      this.#rest = Buffer.concat([this.#rest, chunk]);
    }
  }

  /** The stream after an update with a snapshot. It ends without an error only if it is complete. */
  async *stream(): AsyncGenerator<Buffer> {
    this.#setTimeout(TIMEOUT_MS.stream);
    for (let chunk: Buffer | undefined = this.#rest; chunk !== undefined; chunk = await this.#read()) {
      trackCopiedBytes(chunk.length);
      yield chunk;
    }
  }

  #setTimeout(timeoutMs: number): void {
    if (!this.#response.complete) {
      this.#response.socket.setTimeout(timeoutMs);
    }
  }

  async #read(): Promise<Buffer | undefined> {
    const next = await this.#chunks.next().catch((error: unknown) => {
      throw this.#client.connectionError(error);
    });
    if (next.done !== true) {
      return next.value;
    }
    const error = this.#response.complete
      ? decodeError(this.#response.trailers[HEADERS.error])
      : this.#client.connectionError('closed by the peer');
    if (error !== undefined) {
      throw error;
    }
    return undefined;
  }
}
