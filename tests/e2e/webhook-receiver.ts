import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';

interface WebhookPayload {
  readonly status: string;
  readonly kind?: string;
  readonly test: boolean;
  readonly objects: readonly { readonly name: string; readonly code?: string }[];
}

/** A webhook receiver in the lab's client network, which the managers can reach. */
export class WebhookReceiver {
  readonly messages: WebhookPayload[] = [];
  /** The status of its responses. */
  status = 200;
  readonly #server: Server;
  readonly #address: string;

  private constructor(address: string) {
    this.#address = address;
    this.#server = createServer((request, response) => {
      const chunks: Buffer[] = [];
      request.on('data', (chunk: Buffer) => chunks.push(chunk));
      request.on('end', () => {
        if (chunks.length > 0) {
          this.messages.push(JSON.parse(Buffer.concat(chunks).toString()) as WebhookPayload);
        }
        response.writeHead(this.status).end();
      });
    });
  }

  static async open(address: string): Promise<WebhookReceiver> {
    const receiver = new WebhookReceiver(address);
    receiver.#server.listen(0, address);
    await once(receiver.#server, 'listening');
    return receiver;
  }

  get url(): string {
    return `http://${this.#address}:${String((this.#server.address() as AddressInfo).port)}/`;
  }

  /** The names of the objects in firing alerts. */
  get firingNames(): readonly string[] {
    return this.messages
      .filter(({ status }) => status === 'firing')
      .flatMap(({ objects }) => objects.map(({ name }) => name));
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }
}
