import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';

import { limitConcurrency } from '@skep/io/concurrency';
import { sendRequest } from '@skep/io/http';
import { errorMessage, every, hostOf, type Timers } from '@skep/kernel';
import { IMAGE_PORT_LABEL, type Node } from '@skep/model';
import type { ManagerAddress } from '@skep/wire';
import type { Logger } from 'pino';

import type { NodeTls } from '../../cluster/identity-store.ts';
import { sourceNode } from '../../images/node-identity.ts';
import type { NodeRoute } from '../../images/peer-image-server.ts';

const PATH = '/manager-address/';
const TICK_MS = 1_000;
/**
 * After an address change, all nodes are contacted for this many ticks, because the leader still considers them ready.
 */
const URGENT_TICKS = 20;
const RETRY_EVERY_TICKS = 15;
const TIMEOUT_MS = 2_000;
const CONCURRENCY = 32;

export interface AnnouncementTargets {
  /** The image port of all nodes that do not report another one. 0 turns announcements off. */
  readonly port: number;
  readonly listNodes: () => Promise<readonly Node[]>;
}

interface AnnouncerPorts extends AnnouncementTargets {
  /** This manager. Undefined if there is nothing to announce. */
  readonly self: () => ManagerAddress | undefined;
  readonly identity: () => Promise<NodeTls>;
  readonly timers: Timers;
  readonly log: Logger;
}

/** Sends the new address of a manager to the other nodes. If it is the only manager, they have no other way to find it. */
export class AddressAnnouncer {
  readonly #ports: AnnouncerPorts;
  readonly #slots = limitConcurrency(CONCURRENCY);
  readonly #inFlight = new Set<string>();
  readonly #informed = new Set<string>();
  #ticks = 0;
  #urgentUntil = 0;
  #isListing = false;
  #stop: () => void = () => undefined;

  constructor(ports: AnnouncerPorts) {
    this.#ports = ports;
  }

  start(): void {
    this.#stop = every(this.#ports.timers, TICK_MS, () => void this.#tick());
  }

  stop(): void {
    this.#stop();
  }

  announceToAll(): void {
    this.#informed.clear();
    this.#urgentUntil = this.#ticks + URGENT_TICKS;
  }

  async #tick(): Promise<void> {
    const { self, listNodes, port, log } = this.#ports;
    this.#ticks += 1;
    const isUrgent = this.#ticks <= this.#urgentUntil;
    if (port === 0 || this.#isListing || (!isUrgent && this.#ticks % RETRY_EVERY_TICKS !== 0)) {
      return;
    }
    this.#isListing = true;
    try {
      const manager = self();
      if (manager !== undefined) {
        (await listNodes())
          .filter(({ id }) => id !== manager.nodeId && !this.#inFlight.has(id))
          .filter(({ id, status }) => (isUrgent ? !this.#informed.has(id) : status.state !== 'ready'))
          .forEach((node) => void this.#announce(node, manager));
      }
    } catch (error) {
      log.debug({ err: errorMessage(error) }, 'failed to list the nodes for an address announcement');
    } finally {
      this.#isListing = false;
    }
  }

  async #announce(node: Node, manager: ManagerAddress): Promise<void> {
    this.#inFlight.add(node.id);
    try {
      if ((await this.#slots(() => this.#send(node, manager))) === 204) {
        this.#informed.add(node.id);
      }
    } catch (error) {
      this.#ports.log.debug({ nodeId: node.id, err: errorMessage(error) }, 'address announcement failed');
    } finally {
      this.#inFlight.delete(node.id);
    }
  }

  /** Returns the HTTP status. */
  async #send({ id, status, description }: Node, manager: ManagerAddress): Promise<number | undefined> {
    const { identity } = this.#ports;
    const port = Number(description?.engine.labels?.[IMAGE_PORT_LABEL]) || this.#ports.port;
    const target = sourceNode({ nodeId: id, addr: status.addr }, await identity(), () => Date.now());
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    // The certificate of a worker is not valid for a TLS server, so `verify` verifies it instead.
    const socket = connect({ ...target.tls, host: hostOf(status.addr), port, rejectUnauthorized: false });
    socket.on('error', () => undefined);
    try {
      await once(socket, 'secureConnect', { signal });
      const verifyError = target.verify(socket);
      if (verifyError !== undefined) {
        throw verifyError;
      }
      const path = `${PATH}${encodeURIComponent(manager.addr)}`;
      return (await sendRequest({ socket, path }, { method: 'PUT', signal })).statusCode;
    } finally {
      socket.destroy();
    }
  }
}

/**
 * Receives the announcements of managers. `accept` returns false while the node has a session: a clone of a manager must
 * not take nodes away from the original.
 */
export function announcementRoute(accept: (manager: ManagerAddress) => boolean): NodeRoute {
  const statusOf = (nodeId: string, { socket, method, url = '' }: IncomingMessage): number => {
    if ((socket as TLSSocket).getPeerCertificate().subject.OU !== 'swarm-manager') {
      return 403;
    }
    const addr = decodeURIComponent(url.slice(PATH.length));
    if (method !== 'PUT' || isIP(hostOf(addr)) === 0) {
      return 400;
    }
    return accept({ nodeId, addr }) ? 204 : 409;
  };
  return {
    prefix: PATH,
    serve: (nodeId, incoming, response) => {
      response.writeHead(statusOf(nodeId, incoming)).end();
      return Promise.resolve();
    },
  };
}
