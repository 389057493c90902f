import { once } from 'node:events';
import { connect, createServer, type Server } from 'node:net';

const REQUEST_LINE = /^(GET|POST|PUT|PATCH|DELETE) (\/[^\s?]*)\S* HTTP\/1\.1\r\n/;

/** Relays Unix sockets, and shows each HTTP request when its response arrives, before the client gets that. */
export class RequestTap {
  /** Returns false to withhold the response. */
  onResponse: (request: string) => boolean = () => true;
  readonly #servers: Server[] = [];

  async listen(path: string, upstream: string): Promise<string> {
    const server = createServer((client) => {
      const target = connect(upstream);
      let request: string | undefined;
      client.on('data', (chunk: Buffer) => {
        request =
          REQUEST_LINE.exec(chunk.toString('latin1', 0, 4096))
            ?.slice(1)
            .join(' ') ?? request;
      });
      target.on('data', () => {
        if (request !== undefined && !this.onResponse(request)) {
          client.destroy();
        }
        request = undefined;
      });
      client.pipe(target).pipe(client);
      client.on('error', () => undefined).on('close', () => target.destroy());
      target.on('error', () => client.destroy());
    });
    this.#servers.push(server);
    await once(server.listen(path), 'listening');
    return `unix://${path}`;
  }

  close(): void {
    this.#servers.forEach((server) => server.close());
  }
}
