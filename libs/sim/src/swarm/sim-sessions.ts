import type { DialManager } from '@skep/agent/worker';
import { present, type Prng } from '@skep/kernel';
import type { RpcSocket } from '@skep/wire';

import type { Plant } from '../core/plants.ts';
import type { ManagerParts } from './manager-extension.ts';
import type { SimHost } from './sim-host.ts';
import { addressOf } from './sim-manager.ts';
import { plantedForAgent, plantedForManager } from './swarm-plants.ts';
import type { WorldContext } from './world-context.ts';

/** A session, as its agent sees it. */
export interface SimSession {
  readonly manager: SimHost;
  readonly socket: RpcSocket;
}

/** Connects agents to managers, and tracks which manager has each node's session. */
export class SimSessions {
  readonly #world: WorldContext;
  readonly #plant: Plant | undefined;
  readonly #latest = new Map<string, SimSession>();
  /** The connection whose frame an agent is handling. Queries for the leader use the same endpoint as sessions. */
  #receiving: SimSession | undefined;

  constructor(world: WorldContext, plant: Plant | undefined) {
    this.#world = world;
    this.#plant = plant;
  }

  /** Call it while an agent handles the welcome. */
  opened(nodeId: string): void {
    this.#latest.set(nodeId, present(this.#receiving, 'connection of the welcome'));
  }

  /** Returns the session that a node's agent considers open. */
  of(nodeId: string): SimSession | undefined {
    return this.#world.hostOf(nodeId).agent.isConnected ? this.#latest.get(nodeId) : undefined;
  }

  /** Returns the session if both ends consider it open. A deposed leader may still list a node that has left it. */
  between(manager: ManagerParts, nodeId: string): SimSession | undefined {
    const session = this.of(nodeId);
    const isOpen =
      session?.manager.nodeId === manager.nodeId && manager.dispatcher.connectedNodeIds().includes(nodeId);
    return isOpen ? session : undefined;
  }

  /** Returns the dial function of a node's agent. Only planted bugs draw from `random`. */
  dialerOf(nodeId: string, random: Prng): DialManager {
    const chance = (): number => random.nextFloat();
    const reported = new Set<string>();
    return (addr) => {
      const { hosts, connections } = this.#world;
      const target = present(
        hosts.find((host) => addressOf(host.number) === addr),
        `host at ${addr}`,
      );
      const { number, address, role, agent } = this.#world.hostOf(nodeId);
      const socket = connections.dial({
        agent: { host: number, process: agent.process, life: agent.process.life, nodeId, address, role },
        manager: {
          host: target.number,
          process: target.manager.process,
          accept: (channel) => {
            if (target.manager.plane === undefined) {
              channel.close();
            } else {
              target.manager.plane.accept(channel);
            }
          },
        },
        toAgent: (frame) => plantedForAgent(this.#plant, frame, chance),
        toManager: (frame, reply) => plantedForManager(this.#plant, frame, { chance, reply, reported }),
      });
      const connection = { manager: target, socket };
      socket.on('message', () => (this.#receiving = connection));
      return socket;
    };
  }
}
