import { createServer, type Server } from 'node:net';
import type { Duplex } from 'node:stream';

import type { Monitor } from './monitor.ts';
import { keyOf, planForwards, portProblem } from './published-ports.ts';
import { MACHINE_ADDRESS, NETWORK_ID } from './qemu-arguments.ts';
import type { PublishedPort } from './record.ts';
import { splice, type Dial } from './tunnel.ts';

/** Forwards host ports to the ports that are published in the machine. */
export class PortForwarder {
  readonly #listen: string;
  readonly #monitor: Monitor;
  readonly #dial: Dial;
  readonly #servers = new Map<string, Server>();
  #ports: readonly PublishedPort[] = [];

  /** @param listen the host address to listen on */
  constructor(listen: string, monitor: Monitor, dial: Dial) {
    this.#listen = listen;
    this.#monitor = monitor;
    this.#dial = dial;
  }

  /** Adds and removes forwards to match `desired`. Returns the ports, with a problem on those that failed. */
  async reconcile(desired: readonly PublishedPort[]): Promise<readonly PublishedPort[]> {
    const { add, remove } = planForwards(this.#ports, desired);
    for (const port of remove) {
      await this.#close(port);
    }
    const problems = new Map<string, string>();
    for (const port of add) {
      const problem = await this.#open(port);
      if (problem !== undefined) {
        problems.set(keyOf(port), problem);
      }
    }
    this.#ports = desired.map((port) => {
      const problem = problems.get(keyOf(port));
      return problem === undefined ? port : { ...port, problem };
    });
    return this.#ports;
  }

  close(): void {
    this.#servers.forEach((server) => server.close());
    this.#servers.clear();
  }

  async #open(port: PublishedPort): Promise<string | undefined> {
    if (!port.isLocal) {
      const rule = `${this.#rule(port)}-${MACHINE_ADDRESS}:${String(port.port)}`;
      if ((await this.#monitor.command(`hostfwd_add ${NETWORK_ID} ${rule}`)) === '') {
        return undefined;
      }
      // QEMU gives no reason, so repeat the bind here to get the error code.
      const server = await listenOn(this.#listen, port.port);
      return portProblem(port.port, server.code, process.platform);
    }
    if (port.protocol === 'udp') {
      return `port ${String(port.port)}/udp is published on 127.0.0.1 in the machine and cannot be forwarded; publish it without a host address`;
    }
    const { server, code } = await listenOn(this.#listen, port.port, (client) => {
      this.#dial(`tcp ${port.port}`).then(
        (tunnel) => {
          splice(client, tunnel);
        },
        () => client.destroy(),
      );
    });
    if (server === undefined) {
      return portProblem(port.port, code, process.platform);
    }
    this.#servers.set(keyOf(port), server);
    return undefined;
  }

  async #close(port: PublishedPort): Promise<void> {
    const server = this.#servers.get(keyOf(port));
    if (server === undefined) {
      await this.#monitor.command(`hostfwd_remove ${NETWORK_ID} ${this.#rule(port)}`);
    } else {
      this.#servers.delete(keyOf(port));
      server.close();
    }
  }

  #rule({ protocol, port }: PublishedPort): string {
    return `${protocol}:${this.#listen}:${String(port)}`;
  }
}

/** Listens on a port. Without a handler, only tests whether the port can be bound. */
function listenOn(
  host: string,
  port: number,
  onConnection?: (client: Duplex) => void,
): Promise<{ readonly server?: Server; readonly code?: string }> {
  return new Promise((resolve) => {
    const server = createServer({ allowHalfOpen: true }, onConnection);
    server.on('error', ({ code }: NodeJS.ErrnoException) => {
      resolve(code === undefined ? {} : { code });
    });
    server.listen(port, host, () => {
      if (onConnection === undefined) {
        server.close(() => {
          resolve({});
        });
      } else {
        resolve({ server });
      }
    });
  });
}

/** Returns a free loopback port, `preferred` if possible. */
export async function freePort(preferred = 0): Promise<number> {
  const { server } = await listenOn('127.0.0.1', preferred, () => undefined);
  if (server === undefined) {
    return freePort();
  }
  const address = server.address();
  await new Promise((resolve) => server.close(resolve));
  return typeof address === 'object' && address !== null ? address.port : freePort();
}
