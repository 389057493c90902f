import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

/** A Vault server on loopback, with one token and a KV engine of version 1 at `secret/`. */
export class FakeVault {
  readonly token = 'hvs.fake';
  /** The values by path, such as `secret/shop`. */
  readonly values = new Map<string, Record<string, string>>();
  readonly #server = createServer(({ url = '', headers }, response) => {
    const isAllowed = headers['x-vault-token'] === this.token;
    const data = this.#read(url.replace('/v1/', ''));
    response.writeHead(isAllowed ? (data === undefined ? 404 : 200) : 403, {
      'content-type': 'application/json',
    });
    response.end(JSON.stringify(isAllowed ? { data } : { errors: ['permission denied'] }));
  });

  /** Returns the address. */
  async start(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  stop(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  #read(path: string): object | undefined {
    if (path === 'auth/token/lookup-self') {
      return { ttl: 0 };
    }
    return path.startsWith('sys/internal/ui/mounts/')
      ? { path: 'secret/', type: 'kv' }
      : this.values.get(path);
  }
}
