import type { Prng } from '@skep/kernel';

import { drawSwarmScenario, type SwarmScenario } from '../swarm/swarm-scenario.ts';

export interface StorageScenario extends SwarmScenario {
  /** The longest time that one pass over a volume takes. */
  readonly passMsMax: number;
  /** The longest delay between a change of a node's volumes and its report. */
  readonly reportMsMax: number;
  /** The share of volume requests whose response is lost after they took effect. */
  readonly lostResponseShare: number;
  readonly fullDiskPerMinute: number;
  readonly stateRestoresPerMinute: number;
  /** Whether users restore a stack and run drills. A simulated state restore would not rewind the stack. */
  readonly restoresStacks: boolean;
  /** Whether an administrator moves a stack between projects. */
  readonly movesStacks?: true;

  /** The shares of snapshots, and of operations on the backup destination, that fail. */
  readonly snapshotFailureShare: number;
  readonly destinationFailureShare: number;
}

/**
 * A swarm scenario with more long outages. It leaves membership changes to the swarm world, which keeps a seed cheap.
 */
export function drawStorageScenario(random: Prng): StorageScenario {
  const optionalRate = (share: number, max: number): number =>
    random.chance(share) ? random.nextFloat() * max : 0;
  const scenario = {
    ...drawSwarmScenario(random.fork('swarm')),
    managers: random.pick([1, 1, 3]),
    hosts: 3 + random.nextInt(2),
    safetyMs: 50_000 + random.nextInt(40_000),
    commandsPerMinute: 40 + random.nextInt(60),
    roleChangesPerMinute: 0,
    absencePerMinute: optionalRate(0.6, 2),
    passMsMax: random.pick([100, 1_000, 4_000]),
    reportMsMax: random.pick([20, 500, 3_000]),
    lostResponseShare: optionalRate(0.5, 0.2),
    fullDiskPerMinute: optionalRate(0.4, 4),
    snapshotFailureShare: optionalRate(0.6, 0.6),
    destinationFailureShare: optionalRate(0.4, 0.1),
    stateRestoresPerMinute: optionalRate(0.7, 5),
  };
  return { ...scenario, restoresStacks: scenario.stateRestoresPerMinute === 0 };
}

export function drawMovesScenario(random: Prng): StorageScenario {
  return {
    ...drawStorageScenario(random),
    stateRestoresPerMinute: 0,
    restoresStacks: false,
    movesStacks: true,
  };
}
