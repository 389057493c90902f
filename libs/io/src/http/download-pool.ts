import type { IncomingHttpHeaders } from 'node:http';
import type { ConnectionOptions, TLSSocket } from 'node:tls';

import { SwarmError, errorMessage } from '@skep/kernel';
import type { Pool, buildConnector } from 'undici';

/** Well below the 5 s after which a Node.js server closes an idle connection. */
const IDLE_MAX_MS = 2_000;
/** The socket and the body each buffer this much. Larger chunks take less CPU time. */
const BUFFER_BYTES = 512 * 1024;

export interface DownloadOptions {
  readonly tls: ConnectionOptions;
  /** Replaces the usual certificate check. It runs for each connection, before anything is sent. */
  readonly verify: (socket: TLSSocket) => Error | undefined;
  readonly connectTimeoutMs: number;
  readonly headersTimeoutMs: number;
  /** The longest time without any data of a response body. */
  readonly bodyTimeoutMs: number;
}

/** A response. Iterate over it once, or destroy it. The iteration throws `unavailable` if the transfer fails. */
export interface Download extends AsyncIterable<Buffer> {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  destroy(): void;
}

/** Downloads from one node of the cluster over persistent connections, one for each concurrent request. */
export class DownloadPool {
  readonly #pool: Promise<Pool>;
  readonly #active = new Set<object>();

  /** `addr` is `host:port`. */
  constructor(addr: string, options: DownloadOptions) {
    this.#pool = openPool(addr, options);
  }

  /** The number of requests whose response is not consumed or destroyed yet. */
  get activeCount(): number {
    return this.#active.size;
  }

  async get(
    path: string,
    request: {
      readonly headers: Readonly<Record<string, string>>;
      readonly signal?: AbortSignal | undefined;
    },
  ): Promise<Download> {
    const signal = request.signal ?? null;
    const options = { path, method: 'GET', headers: request.headers, signal, highWaterMark: BUFFER_BYTES };
    const end = (): void => void this.#active.delete(options);
    this.#active.add(options);
    const { statusCode, headers, body } = await this.#pool
      .then((pool) => pool.request(options))
      .catch((error: unknown) => {
        end();
        throw error;
      });
    // The iteration reports the error.
    body.on('error', () => undefined);
    return {
      status: statusCode,
      headers,
      destroy() {
        end();
        body.destroy();
      },
      async *[Symbol.asyncIterator]() {
        try {
          yield* body as AsyncIterable<Buffer>;
        } catch (cause) {
          throw new SwarmError('unavailable', `the download was interrupted: ${errorMessage(cause)}`, {
            cause,
          });
        } finally {
          end();
        }
      },
    };
  }

  /** Aborts the pending requests and closes all connections. */
  destroy(): void {
    this.#pool.then((pool) => pool.destroy()).catch(() => undefined);
  }
}

async function openPool(addr: string, options: DownloadOptions): Promise<Pool> {
  // It takes several megabytes, which a node does not need until it downloads an image.
  const { default: undici } = await import('undici');
  return new undici.Pool(`https://${addr}`, {
    connect: verifyingConnector(undici.buildConnector, options),
    headersTimeout: options.headersTimeoutMs,
    bodyTimeout: options.bodyTimeoutMs,
    keepAliveTimeout: IDLE_MAX_MS,
    keepAliveMaxTimeout: IDLE_MAX_MS,
  });
}

function verifyingConnector(
  build: typeof buildConnector,
  { tls, verify, connectTimeoutMs }: DownloadOptions,
): buildConnector.connector {
  const connect = build({
    ...tls,
    rejectUnauthorized: false,
    // A resumed session would not present a certificate.
    maxCachedSessions: 0,
    allowH2: false,
    highWaterMark: BUFFER_BYTES,
    timeout: connectTimeoutMs,
  } as buildConnector.BuildOptions);
  return (target, callback) => {
    connect(target, (...outcome) => {
      const [error, socket] = outcome;
      const rejection = error === null ? verify(socket as TLSSocket) : undefined;
      if (rejection === undefined) {
        callback(...outcome);
      } else {
        socket?.destroy();
        callback(rejection, null);
      }
    });
  };
}
