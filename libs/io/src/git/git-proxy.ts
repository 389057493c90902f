import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

/** Throws if git must not connect to `address`, which `host` resolves to. */
export type AddressCheck = (host: string, address: string) => void;

/** Why the proxy made no connection: the error of the check, or the step that failed. */
export type ProxyFailure = Error | 'resolve' | 'connect';

const VERSION = 5;
const ADDRESS_TYPE = { ipv4: 1, name: 3, ipv6: 4 } as const;

/** Returns the addresses of a host, IPv4 first, after checking all of them. Empty if it does not resolve. */
export async function checkedAddresses(host: string, check: AddressCheck): Promise<string[]> {
  const name = host.replace(/^\[|\]$/g, '');
  const found = await lookup(name, { all: true, order: 'ipv4first' }).catch(() => []);
  found.forEach(({ address }) => {
    check(host, address);
  });
  return found.map(({ address }) => address);
}

/**
 * A SOCKS5 proxy (RFC 1928) on the loopback for the duration of one fetch. git makes all HTTP connections through it, so
 * the check applies to redirects too, and to the very address that is connected to.
 */
export class GitProxy {
  readonly #check: AddressCheck;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  failure: ProxyFailure | undefined;

  private constructor(check: AddressCheck) {
    this.#check = check;
    this.#server = createServer((client) => {
      this.#serve(this.#track(client)).catch(() => client.destroy());
    });
  }

  static async start(check: AddressCheck): Promise<GitProxy> {
    const proxy = new GitProxy(check);
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  /** With `socks5h`, git leaves name resolution to the proxy. */
  get url(): string {
    return `socks5h://127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  close(): void {
    this.#server.close();
    this.#sockets.forEach((socket) => socket.destroy());
  }

  async #serve(client: Socket): Promise<void> {
    const [, methods = 0] = await read(client, 2);
    await read(client, methods);
    client.write(Uint8Array.of(VERSION, 0));
    const host = await readHost(client);
    const server = await this.#connect(host, (await read(client, 2)).readUInt16BE());
    if (server === undefined || client.destroyed) {
      server?.destroy();
      client.destroy();
      return;
    }
    client.write(Uint8Array.of(VERSION, 0, 0, ADDRESS_TYPE.ipv4, 0, 0, 0, 0, 0, 0));
    server.once('error', () => client.destroy());
    client.once('close', () => server.destroy());
    client.pipe(server).pipe(client);
  }

  async #connect(host: string, port: number): Promise<Socket | undefined> {
    let addresses: string[];
    try {
      addresses = await checkedAddresses(host, this.#check);
    } catch (error) {
      this.failure = error as Error;
      return undefined;
    }
    for (const address of addresses) {
      const socket = this.#track(connect({ host: address, port, timeout: 10_000 }));
      socket.once('timeout', () => socket.destroy(new Error('timeout')));
      try {
        await once(socket, 'connect');
        return socket.setTimeout(0);
      } catch {
        // The next address may work.
      }
    }
    this.failure = addresses.length === 0 ? 'resolve' : 'connect';
    return undefined;
  }

  #track(socket: Socket): Socket {
    this.#sockets.add(socket);
    return socket.on('error', () => undefined).once('close', () => this.#sockets.delete(socket));
  }
}

async function readHost(client: Socket): Promise<string> {
  const [, , , type] = await read(client, 4);
  if (type === ADDRESS_TYPE.ipv4) {
    return (await read(client, 4)).join('.');
  }
  if (type === ADDRESS_TYPE.ipv6) {
    return (await read(client, 16)).toString('hex').replace(/.{4}(?!$)/g, '$&:');
  }
  const [length = 0] = await read(client, 1);
  return (await read(client, length)).toString('latin1');
}

/** Reads exactly `count` bytes. A byte at a time, so that waiting for the rest of a field does not spin. */
async function read(socket: Socket, count: number): Promise<Buffer> {
  const bytes: Buffer[] = [];
  while (bytes.length < count) {
    const byte = socket.read(1) as Buffer | null;
    if (byte !== null) {
      bytes.push(byte);
    } else if (socket.readableEnded || socket.destroyed) {
      throw new Error('the SOCKS request is incomplete');
    } else {
      await once(socket, 'readable');
    }
  }
  return Buffer.concat(bytes);
}
