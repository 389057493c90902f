import { once } from 'node:events';
import {
  createServer,
  request as httpRequest,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import type { AddressInfo } from 'node:net';

/** Selects the fault for a request. `answered` means that the callback has sent the response itself. */
export type FaultInjector = (
  request: IncomingMessage,
  response: ServerResponse,
) =>
  | 'pass'
  | 'answered'
  | 'corrupt'
  | { readonly cutAfterBytes: number }
  | { readonly delayMs: number }
  | { readonly status: number };

/** A fault-injecting reverse proxy for a real registry. */
export class FaultProxy {
  readonly #server: Server;
  readonly #registry: URL;
  inject: FaultInjector = () => 'pass';
  /** The method and URL of each request since the last reset. */
  requests: string[] = [];
  /** The range of each blob GET: `whole` or `bytes=...`. */
  blobRanges: string[] = [];

  private constructor(registry: string) {
    this.#registry = new URL(`http://${registry}`);
    this.#server = createServer((request, response) => {
      this.#forward(request, response);
    });
  }

  static async start(registry: string): Promise<FaultProxy> {
    const front = new FaultProxy(registry);
    front.#server.listen(0, '127.0.0.1');
    await once(front.#server, 'listening');
    return front;
  }

  get domain(): string {
    return `127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  reset(): void {
    this.inject = () => 'pass';
    this.requests = [];
    this.blobRanges = [];
  }

  stop(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }

  #forward(request: IncomingMessage, response: ServerResponse): void {
    this.requests.push(`${request.method ?? ''} ${request.url ?? ''}`);
    if (request.method === 'GET' && request.url?.includes('/blobs/') === true) {
      this.blobRanges.push(request.headers.range ?? 'whole');
    }
    const fault = this.inject(request, response);
    if (fault === 'answered') {
      request.resume();
      return;
    }
    const { hostname, port } = this.#registry;
    const onward = httpRequest(
      {
        host: hostname,
        port,
        method: request.method,
        path: request.url,
        // Keep the Host header, so that upload URLs point to this proxy too.
        headers: request.headers,
      },
      (upstream) => {
        if (typeof fault === 'object' && 'status' in fault) {
          upstream.resume();
          response.writeHead(fault.status).end();
          return;
        }
        const delayMs = typeof fault === 'object' && 'delayMs' in fault ? fault.delayMs : 0;
        setTimeout(() => {
          relay(upstream, response, fault);
        }, delayMs);
      },
    );
    onward.on('error', () => response.destroy());
    request.pipe(onward);
  }
}

function relay(upstream: IncomingMessage, response: ServerResponse, fault: ReturnType<FaultInjector>): void {
  response.writeHead(upstream.statusCode ?? 500, upstream.headers);
  let sent = 0;
  upstream.on('data', (chunk: Buffer) => {
    if (fault === 'corrupt') {
      chunk[0] = (chunk[0] ?? 0) ^ 0xff;
    }
    sent += chunk.length;
    response.write(chunk);
    if (typeof fault === 'object' && 'cutAfterBytes' in fault && sent > fault.cutAfterBytes) {
      response.socket?.destroy();
      upstream.destroy();
    }
  });
  upstream.on('end', () => response.end());
  upstream.on('error', () => response.destroy());
}
