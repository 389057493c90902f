import { once } from 'node:events';
import {
  createServer,
  request as httpRequest,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import type { AddressInfo } from 'node:net';

/** What happens to one request: the registry's answer is passed on, spoilt on the way, or replaced when it is there. */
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

/** A server in front of a real registry that behaves as badly as a test wants. */
export class RegistryFront {
  readonly #server: Server;
  readonly #registry: URL;
  meddle: Meddle = () => 'pass';
  /** `GET /v2/...` of all requests since it was emptied last. */
  asked: string[] = [];
  /** Which part of a blob each GET wanted: `whole` or `bytes=...`. */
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
        // With the host that was asked, so that uploads come here as well.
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
