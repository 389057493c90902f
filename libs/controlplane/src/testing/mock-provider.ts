import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo, ListenOptions, Server } from 'node:net';
import { text } from 'node:stream/consumers';

import { isRecord, tryParseJson } from '@skep/kernel';

type Response = readonly [status: number, body: object];

/**
 * One floating IP, behind the operations of Hetzner Cloud and of DigitalOcean. It rejects an assignment to the current
 * server, and completes the others only after its response.
 */
export class MockProvider {
  readonly token = 'token-of-the-provider';
  serverId: number | null = null;
  /** The server of each accepted assign request. */
  readonly assigned: number[] = [];
  /** If set, every request fails with this status, and the response repeats the token. */
  failure: number | undefined;
  /** Carries out an assignment. */
  route: (serverId: number) => Promise<unknown> = () => Promise.resolve();
  readonly #server = createServer((request, response) => {
    void this.#respond(request).then(([status, body]) =>
      response.writeHead(status).end(JSON.stringify(body)),
    );
  });

  async listen(where: Server | ListenOptions): Promise<this> {
    await new Promise<void>((resolve) => this.#server.listen(where, resolve));
    return this;
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  get url(): string {
    const { address, port } = this.#server.address() as AddressInfo;
    return `http://${address}:${String(port)}`;
  }

  async #respond(request: IncomingMessage): Promise<Response> {
    const { method = '', url = '', headers } = request;
    const parsed = tryParseJson(await text(request));
    const body = isRecord(parsed) && headers['content-type'] === 'application/json' ? parsed : {};
    if (this.failure !== undefined || headers.authorization !== `Bearer ${this.token}`) {
      return [this.failure ?? 401, { message: `cannot serve ${headers.authorization ?? ''}` }];
    }
    const id = this.serverId;
    switch (`${method} ${url}`) {
      case 'GET /v1/floating_ips/4711':
        return [200, { floating_ip: { id: 4711, server: id } }];
      case 'POST /v1/floating_ips/4711/actions/assign':
        return this.#assign(body['server']);
      case 'GET /v2/reserved_ips/203.0.113.7':
        return [200, { reserved_ip: { droplet: id === null ? null : { id } } }];
      case 'POST /v2/reserved_ips/203.0.113.7/actions':
        return this.#assign(body['type'] === 'assign' ? body['droplet_id'] : undefined);
      default:
        return [404, { message: 'not found' }];
    }
  }

  #assign(serverId: unknown): Response {
    if (typeof serverId !== 'number' || serverId === this.serverId) {
      return [422, { message: 'invalid server, or already assigned' }];
    }
    this.assigned.push(serverId);
    void this.route(serverId).then(() => (this.serverId = serverId));
    return [201, { action: { status: 'running' } }];
  }
}
