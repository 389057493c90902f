import type { Prng } from '@skep/kernel';

import { AnytimeHealthyTaskStays } from '../checkers/anytime-healthy-task-stays.ts';
import { DeploymentsExtension } from '../deployments/deployments-extension.ts';
import { drawSwarmScenario, type SwarmScenario } from '../swarm/swarm-scenario.ts';
import type { Extensions } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { OverloadExtension } from './overload-extension.ts';
import { ReleasesExtension } from './releases-extension.ts';
import { SilenceExtension } from './silence-extension.ts';

/** A small cluster. Some runs leave time for a rollout to end, and others interrupt most of them. */
export function drawReleasesScenario(random: Prng): SwarmScenario {
  return {
    ...drawSwarmScenario(random.fork('swarm')),
    managers: random.pick([1, 1, 3]),
    hosts: 3,
    livenessMs: 240_000,
    commandsPerMinute: 20 + random.nextInt(70),
    roleChangesPerMinute: 0,
  };
}

/** In the combined world, the availability extension runs this checker. */
function stopChecker(): WorldExtension {
  const stops = new AnytimeHealthyTaskStays(false);
  return {
    loopTx: (tx) => {
      stops.onPass(tx);
      return tx;
    },
    onContainer: (_host, container) => stops.onContainer(container),
    onStopping: (container) => stops.onStopping(container),
    onApplied: (tx, applied) => stops.onApplied(tx, applied),
    figures: stops.figures,
  };
}

export const RELEASE_WORLD_EXTENSIONS: Extensions = {
  stops: stopChecker,
  releases: (context) => new ReleasesExtension(context, { recordsDeployments: true }),
  deployments: () => new DeploymentsExtension(),
  silences: (context) => new SilenceExtension(context),
};

export const READINESS_WORLD_EXTENSIONS: Extensions = {
  stops: stopChecker,
  releases: (context) => new ReleasesExtension(context, { isProbed: true }),
  silences: (context) => new SilenceExtension(context),
  overloads: (context) => new OverloadExtension(context),
};
