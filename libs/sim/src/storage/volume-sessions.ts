import { SwarmError, type Prng } from '@skep/kernel';
import { encodeFrame, type VolumeReport } from '@skep/wire';

import type { ManagerParts } from '../swarm/manager-extension.ts';
import type { SimSession } from '../swarm/sim-sessions.ts';
import type { SwarmWorld } from '../swarm/swarm-world.ts';
import type { StorageScenario } from './storage-scenario.ts';

const TIMEOUT_MS = 10_000;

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
  /** The sessions on which a report is due. */
  readonly #reporting = new Set<SimSession>();

  constructor(ports: SessionPorts) {
    this.#ports = ports;
  }

  /** Sends the node's report after a delay. */
  report(nodeId: string): void {
    const { world, random, scenario, reportOf } = this.#ports;
    const session = world.sessions.of(nodeId);
    if (session !== undefined && !this.#reporting.has(session)) {
      this.#reporting.add(session);
      world.hostOf(nodeId).agent.process.post(1 + random.nextInt(scenario.reportMsMax), () => {
        this.#reporting.delete(session);
        session.socket.send(encodeFrame(reportOf(nodeId)));
      });
    }
  }

  /** Rejects with the error of `effect`, with `unavailable`, or with `deadline_exceeded`. */
  call<T>(from: ManagerParts, { nodeId, workMs, effect }: NodeCall<T>): Promise<T> {
    const { world, random, scenario } = this.#ports;
    const { number, agent } = this.#ports.world.hostOf(nodeId);
    const session = world.sessions.between(from, nodeId);
    const { life } = from.process;
    const latencyMs = (): number => scenario.latencyMs[0] + random.nextInt(scenario.latencyMs[1]);
    return new Promise((resolve, reject) => {
      if (session === undefined) {
        from.process.after(1, () => reject(new SwarmError('unavailable', `${nodeId} is not connected`)));
        return;
      }
      from.process.after(workMs + TIMEOUT_MS, () =>
        reject(new SwarmError('deadline_exceeded', `${nodeId} did not respond`)),
      );
      const serve = (): void => {
        if (world.sessions.of(nodeId) !== session || world.network.isCut(session.manager.number, number)) {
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
