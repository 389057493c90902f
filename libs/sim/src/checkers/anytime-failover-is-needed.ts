import type { Task } from '@skep/model';
import { Violation } from '@skep/orchestrator/checkers';

import type { CombinedScenario } from '../combined/combined-scenario.ts';
import { blocks, type Partition } from '../raft/sim-network.ts';

const MASS_SILENCE_MIN = 3;
/** The share of a timeout that has certainly not elapsed on a drifting clock. */
const TIMEOUT_SHARE = 0.8;

/** The leader gives up a healthy task, during or after the only fault of the cluster. */
export interface Failover {
  readonly task: Task;
  readonly host: number;
  readonly leader: number;
  readonly partition: Partition | undefined;
  readonly sinceFaultMs: number;
}

/**
 * anytime_reachableNodeKeepsTasks: a node that the leader or its peers reach keeps its tasks.
 * anytime_massSilenceIsHeld: nothing is replaced when most nodes, and at least three, are cut off together.
 */
export function checkFailover(
  { task, host, leader, partition, sinceFaultMs }: Failover,
  scenario: CombinedScenario,
): void {
  const hosts = Array.from({ length: scenario.hosts }, (_, i) => i + 1);
  const areConnected = (a: number, b: number): boolean =>
    partition === undefined || !(blocks(partition, a, b) || blocks(partition, b, a));
  const canPing = (a: number, b: number): boolean => partition?.isControlOnly === true || areConnected(a, b);
  const hasWitness = (target: number): boolean =>
    hosts.some((peer) => peer !== target && areConnected(leader, peer) && canPing(peer, target));
  const text = `node${String(leader)} gave up task ${task.id} of ${task.serviceName} on node${String(host)}, ${String(sinceFaultMs)} ms after ${partition === undefined ? 'a stall' : JSON.stringify(partition)}`;
  const { disconnectTimeoutMs, holdTimeoutMs } = scenario.failover;
  if (hasWitness(host) && sinceFaultMs < disconnectTimeoutMs * TIMEOUT_SHARE) {
    throw new Violation('anytime_reachableNodeKeepsTasks', text);
  }
  const silent = hosts.filter((each) => !areConnected(leader, each) && !hasWitness(each));
  const isMassSilence = silent.length >= MASS_SILENCE_MIN && silent.length > hosts.length / 2;
  if (isMassSilence && silent.includes(host) && sinceFaultMs < holdTimeoutMs * TIMEOUT_SHARE) {
    throw new Violation('anytime_massSilenceIsHeld', text);
  }
}
