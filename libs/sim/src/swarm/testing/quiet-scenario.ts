import { Prng } from '@skep/kernel';

import { drawSwarmScenario, type SwarmScenario } from '../swarm-scenario.ts';

/** Three managers and one worker, without random faults. */
export function quietScenario(): SwarmScenario {
  const drawn = drawSwarmScenario(new Prng(1));
  const rates = Object.keys(drawn).filter((key) => /(?:PerMinute|Share)$/.test(key));
  return {
    ...drawn,
    ...Object.fromEntries(rates.map((key) => [key, 0])),
    managers: 3,
    hosts: 4,
    safetyMs: 600_000,
    latencyMs: [1, 5],
    engineMs: [1, 20],
    writeMs: [1, 3],
  };
}
