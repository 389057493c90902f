import { request } from 'node:http';

/** Engine API response with its complete body. */
export interface EngineResponse {
  readonly status: number;
  readonly text: string;
}

/** The daemon was killed before it responded, so the request is in doubt. */
export class InterruptedError extends Error {}

export interface EngineRequest {
  readonly method: string;
  readonly path: string;
  readonly body?: unknown;
  readonly raw?: { readonly type: string; readonly content: Buffer };
}

/** Engine API client that opens a new connection for each request. */
export class EngineClient {
  readonly #socketPath: string;

  constructor(socketPath: string) {
    this.#socketPath = socketPath;
  }

  /** @throws InterruptedError if the connection breaks before the response is complete. */
  call({ method, path, body, raw }: EngineRequest): Promise<EngineResponse> {
    const payload =
      raw?.content ?? (body === undefined ? Buffer.alloc(0) : Buffer.from(JSON.stringify(body)));
    return new Promise((resolve, reject) => {
      const fail = (cause: Error): void => {
        reject(new InterruptedError(`${method} ${path} was cut off`, { cause }));
      };
      const outgoing = request(
        {
          socketPath: this.#socketPath,
          agent: false,
          method,
          path,
          headers: {
            host: 'docker',
            'content-type': raw?.type ?? 'application/json',
            'content-length': payload.length,
          },
        },
        (incoming) => {
          const chunks: Buffer[] = [];
          incoming.on('data', (chunk: Buffer) => chunks.push(chunk));
          incoming.on('error', fail);
          incoming.on('end', () => {
            if (incoming.complete) {
              resolve({ status: incoming.statusCode ?? 0, text: Buffer.concat(chunks).toString('latin1') });
            } else {
              fail(new Error('incomplete'));
            }
          });
        },
      );
      outgoing.on('error', fail);
      outgoing.end(payload);
    });
  }

  /** Returns the JSON body of a response, and throws on an error status. */
  async json(engineRequest: EngineRequest): Promise<unknown> {
    const response = await this.call(engineRequest);
    if (response.status >= 400) {
      throw new Error(
        `${engineRequest.method} ${engineRequest.path}: ${String(response.status)} ${response.text.slice(0, 300)}`,
      );
    }
    return response.text === '' ? null : JSON.parse(response.text);
  }
}
