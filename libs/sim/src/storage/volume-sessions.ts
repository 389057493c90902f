import { SwarmError, type Prng } from '@skep/kernel';
import { encodeFrame, type VolumeReport, type RpcSocket } from '@skep/wire';

import type { ManagerParts } from '../swarm/manager-extension.ts';
import type { SimHost } from '../swarm/sim-host.ts';
import type { SwarmWorld } from '../swarm/swarm-world.ts';
import type { StorageScenario } from './storage-scenario.ts';

const TIMEOUT_MS = 10_000;

interface Session {
  readonly socket: RpcSocket;
  readonly manager: SimHost;
  readonly life: number;
  isReportDue: boolean;
}

export interface SessionPorts {
  readonly world: SwarmWorld;
  readonly random: Prng;
  readonly scenario: StorageScenario;
  readonly reportOf: (nodeId: string) => VolumeReport;
}

/** A request of the leader to a node. */
export interface NodeCall<T> {
  readonly nodeId: string;
  /** How long the node needs before `effect` runs. */
  readonly workMs: number;
  readonly effect: () => T;
}

/**
 * The volume traffic between the agents and the leader. Reports are real frames on the worker's session. Requests are
 * function calls that are delayed, and are lost with that session.
 */
export class VolumeSessions {
  readonly #ports: SessionPorts;
  readonly #sessions = new Map<string, Session>();

  constructor(ports: SessionPorts) {
    this.#ports = ports;
  }

  onSession({ nodeId, agent }: SimHost, manager: SimHost, socket: RpcSocket): void {
    const session = { socket, manager, life: agent.process.life, isReportDue: false };
    this.#sessions.set(nodeId, session);
    this.report(nodeId);
    socket.on('close', () => {
      if (this.#sessions.get(nodeId) === session) {
        this.#sessions.delete(nodeId);
      }
    });
  }

  /** Sends the node's report after a delay. */
  report(nodeId: string): void {
    const { random, scenario, reportOf } = this.#ports;
    const host = this.#ports.world.hostOf(nodeId);
    const session = this.#sessions.get(nodeId);
    if (session?.life === host.agent.process.life && !session.isReportDue) {
      session.isReportDue = true;
      host.agent.process.post(1 + random.nextInt(scenario.reportMsMax), () => {
        session.isReportDue = false;
        session.socket.send(encodeFrame(reportOf(nodeId)));
      });
    }
  }

  /** Rejects with the error of `effect`, with `unavailable`, or with `deadline_exceeded`. */
  call<T>(from: ManagerParts, { nodeId, workMs, effect }: NodeCall<T>): Promise<T> {
    const { world, random, scenario } = this.#ports;
    const { number, agent } = this.#ports.world.hostOf(nodeId);
    const session = this.#sessions.get(nodeId);
    const { life } = from.process;
    const latencyMs = (): number => scenario.latencyMs[0] + random.nextInt(scenario.latencyMs[1]);
    return new Promise((resolve, reject) => {
      if (session?.manager.nodeId !== from.nodeId || !from.dispatcher.connectedNodeIds().includes(nodeId)) {
        from.process.after(1, () => reject(new SwarmError('unavailable', `${nodeId} is not connected`)));
        return;
      }
      from.process.after(workMs + TIMEOUT_MS, () =>
        reject(new SwarmError('deadline_exceeded', `${nodeId} did not respond`)),
      );
      const serve = (): void => {
        if (
          this.#sessions.get(nodeId) !== session ||
          session.life !== agent.process.life ||
          world.network.isCut(session.manager.number, number)
        ) {
          return;
        }
        const respond = settle(effect, resolve, reject);
        const isLost = world.isSafetyPhase && random.chance(scenario.lostResponseShare);
        if (isLost) {
          from.process.whenAwake(() => reject(new SwarmError('unavailable', 'the stream was reset')), life);
        } else if (!world.network.isCut(number, session.manager.number)) {
          world.queue.after(latencyMs(), () => from.process.whenAwake(respond, life));
        }
      };
      agent.process.post(latencyMs() + workMs, serve);
    });
  }
}

/** Runs `effect` now, and returns the function that delivers its outcome. Violations and defects end the run. */
export function settle<T>(
  effect: () => T,
  resolve: (value: T) => void,
  reject: (error: Error) => void,
): () => void {
  try {
    const value = effect();
    return () => resolve(value);
  } catch (error) {
    if (!(error instanceof SwarmError)) {
      throw error;
    }
    return () => reject(error);
  }
}
