import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

import { GiteaServer } from '@skep/controlplane/testing';
import type { Lab } from '@skep/lab';

import { listenInLab } from './lab-servers.ts';

/** Passes the connections of a server on, unless it is cut. */
class Relay {
  isCut = false;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  constructor(server: Server, open: () => Socket) {
    this.#server = server;
    server.on('connection', (client) => {
      const pair = this.isCut ? [client] : [client, open()];
      const [, upstream] = pair;
      for (const socket of pair) {
        this.#sockets.add(socket);
        socket.on('error', () => pair.forEach((each) => each.destroy()));
        socket.on('close', () => this.#sockets.delete(socket));
      }
      if (upstream === undefined) {
        client.destroy();
      } else {
        client.pipe(upstream).pipe(client);
      }
    });
  }

  get url(): string {
    const { address, port } = this.#server.address() as AddressInfo;
    return `http://${address}:${String(port)}`;
  }

  cut(): void {
    this.isCut = true;
    this.#sockets.forEach((socket) => socket.destroy());
  }

  close(): void {
    this.cut();
    this.#server.close();
  }
}

/** A real Gitea that the hosts of a lab can reach, and whose webhooks reach a manager. */
export interface LabGitea {
  readonly server: GiteaServer;
  /** Carries the requests of the hosts to Gitea. */
  readonly inbound: Relay;
  /** Carries the webhooks to the manager. */
  readonly webhooks: Relay;
  readonly stop: () => Promise<void>;
}

export async function startLabGitea(lab: Lab, webhookHost: string): Promise<LabGitea> {
  const server = await GiteaServer.start();
  const port = Number(new URL(server.url).port);
  const inbound = new Relay(await listenInLab(lab, lab.switch.clientAddress), () =>
    connect(port, '127.0.0.1'),
  );
  const local = createServer().listen(0, '127.0.0.1');
  await once(local, 'listening');
  const webhooks = new Relay(local, () => connect(lab.host(webhookHost).paths.apiSocket));
  const stop = (): Promise<void> => {
    inbound.close();
    webhooks.close();
    return server.stop();
  };
  return { server, inbound, webhooks, stop };
}
