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
export type Meddle = (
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
export class RegistryFront {
  readonly #server: Server;
  readonly #registry: URL;
  meddle: Meddle = () => 'pass';
  /** The method and URL of each request since the last reset. */
  asked: string[] = [];
  /** The range of each blob GET: `whole` or `bytes=...`. */
  blobRanges: string[] = [];

  private constructor(registry: string) {
    this.#registry = new URL(`http://${registry}`);
    this.#server = createServer((request, response) => {
      this.#forward(request, response);
    });
  }

  static async start(registry: string): Promise<RegistryFront> {
    const front = new RegistryFront(registry);
    front.#server.listen(0, '127.0.0.1');
    await once(front.#server, 'listening');
    return front;
  }

  get domain(): string {
    return `127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  reset(): void {
    this.meddle = () => 'pass';
    this.asked = [];
    this.blobRanges = [];
  }

  stop(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }

  #forward(request: IncomingMessage, response: ServerResponse): void {
    this.asked.push(`${request.method ?? ''} ${request.url ?? ''}`);
    if (request.method === 'GET' && request.url?.includes('/blobs/') === true) {
      this.blobRanges.push(request.headers.range ?? 'whole');
    }
    const plan = this.meddle(request, response);
    if (plan === 'answered') {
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
      (answer) => {
        if (typeof plan === 'object' && 'status' in plan) {
          answer.resume();
          response.writeHead(plan.status).end();
          return;
        }
        const delayMs = typeof plan === 'object' && 'delayMs' in plan ? plan.delayMs : 0;
        setTimeout(() => {
          passOn(answer, response, plan);
        }, delayMs);
      },
    );
    onward.on('error', () => response.destroy());
    request.pipe(onward);
  }
}

function passOn(answer: IncomingMessage, response: ServerResponse, plan: ReturnType<Meddle>): void {
  response.writeHead(answer.statusCode ?? 500, answer.headers);
  let sent = 0;
  answer.on('data', (chunk: Buffer) => {
    if (plan === 'corrupt') {
      chunk[0] = (chunk[0] ?? 0) ^ 0xff;
    }
    sent += chunk.length;
    response.write(chunk);
    if (typeof plan === 'object' && 'cutAfterBytes' in plan && sent > plan.cutAfterBytes) {
      response.socket?.destroy();
      answer.destroy();
    }
  });
  answer.on('end', () => response.end());
  answer.on('error', () => response.destroy());
}
