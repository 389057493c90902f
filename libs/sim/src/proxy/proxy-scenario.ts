import type { Prng } from '@skep/kernel';

import { drawCombinedScenario, type CombinedScenario } from '../combined/combined-scenario.ts';

/** A small cluster with the faults of the combined world. In some runs nothing is interrupted, so that long waits end. */
export function drawProxyScenario(random: Prng): CombinedScenario {
  const combined = drawCombinedScenario(random.fork('combined'));
  return {
    ...combined,
    managers: random.pick([1, 1, 3]),
    hosts: random.pick([3, 3, 4]),
    livenessMs: 240_000,
    roleChangesPerMinute: 0,
    concurrentInterruptions: random.chance(0.3) ? 0 : combined.concurrentInterruptions,
    features: [],
    hasHandover: false,
    hasRestore: false,
  };
}
