import type { ConnectionOptions, TLSSocket } from 'node:tls';

import { SwarmError, errorMessage, parseHostPort, unwrap } from '@skep/kernel';

import { DownloadConnection, type ResponseHead } from './download-connection.ts';

/** Well below the 5 s after which a Node.js server closes an idle connection. */
const IDLE_MAX_MS = 2_000;

export interface DownloadOptions {
  readonly tls: ConnectionOptions;
  /** Replaces the usual certificate check. It runs for each connection, before anything is sent. */
  readonly verify: (socket: TLSSocket) => Error | undefined;
  readonly connectTimeoutMs: number;
  readonly headersTimeoutMs: number;
  /** The longest time without any data of a response body. */
  readonly bodyTimeoutMs: number;
}

/**
 * A response. Iterate over it once, or destroy it. Each chunk is valid until the next one is requested. The iteration
 * throws `unavailable` if the transfer fails.
 */
export interface Download extends ResponseHead, AsyncIterable<Buffer> {
  destroy(): void;
}

/** Downloads from one node of the cluster over persistent connections, one for each concurrent request. */
export class DownloadPool {
  readonly #addr: string;
  readonly #options: DownloadOptions;
  readonly #busy = new Set<DownloadConnection>();
  readonly #idle: { readonly connection: DownloadConnection; readonly sinceMs: number }[] = [];

  /** `addr` is `host:port`. */
  constructor(addr: string, options: DownloadOptions) {
    this.#addr = addr;
    this.#options = options;
  }

  /** The number of requests whose response is not consumed or destroyed yet. */
  get activeCount(): number {
    return this.#busy.size;
  }

  async get(
    path: string,
    request: {
      readonly headers: Readonly<Record<string, string>>;
      readonly signal?: AbortSignal | undefined;
    },
  ): Promise<Download> {
    const { headers, signal } = request;
    const { verify, connectTimeoutMs, headersTimeoutMs, bodyTimeoutMs } = this.#options;
    const reused = this.#takeIdle();
    const connection = reused ?? this.#connect();
    this.#busy.add(connection);
    const abort = (): void => connection.destroy(new SwarmError('cancelled', 'the transfer was cancelled'));
    let hasEnded = false;
    const end = (isComplete: boolean): void => {
      if (!hasEnded) {
        hasEnded = true;
        this.#busy.delete(connection);
        signal?.removeEventListener('abort', abort);
        if (isComplete) {
          this.#idle.push({ connection, sinceMs: performance.now() });
        } else {
          connection.destroy();
        }
      }
    };
    signal?.addEventListener('abort', abort);
    try {
      signal?.throwIfAborted();
      if (reused === undefined) {
        await connection.connected(connectTimeoutMs);
        const rejection = verify(connection.socket);
        if (rejection !== undefined) {
          throw rejection;
        }
      }
      const head = await connection.get(path, { host: this.#addr, ...headers }, headersTimeoutMs);
      return {
        ...head,
        destroy: () => end(head.sizeBytes === 0),
        async *[Symbol.asyncIterator]() {
          try {
            yield* connection.body(head.sizeBytes, bodyTimeoutMs);
            end(true);
          } catch (cause) {
            throw new SwarmError('unavailable', `the download was interrupted: ${errorMessage(cause)}`, {
              cause,
            });
          } finally {
            end(false);
          }
        },
      };
    } catch (error) {
      end(false);
      throw error;
    }
  }

  /** Aborts the pending requests and closes all connections. */
  destroy(): void {
    [...this.#busy, ...this.#idle.splice(0).map(({ connection }) => connection)].forEach((each) =>
      each.destroy(),
    );
  }

  #connect(): DownloadConnection {
    const { host, port } = unwrap(parseHostPort(this.#addr));
    return new DownloadConnection({ ...this.#options.tls, host, port, rejectUnauthorized: false });
  }

  #takeIdle(): DownloadConnection | undefined {
    for (let idle = this.#idle.pop(); idle !== undefined; idle = this.#idle.pop()) {
      if (idle.connection.isIdle && performance.now() - idle.sinceMs < IDLE_MAX_MS) {
        return idle.connection;
      }
      idle.connection.destroy();
    }
    return undefined;
  }
}
