import type { Prng } from '@skep/kernel';

import { AlertsExtension } from '../alerts/alerts-extension.ts';
import { AutoscaleExtension } from '../autoscale/autoscale-extension.ts';
import { CertificatesExtension } from '../certificates/certificates-extension.ts';
import { DeploymentsExtension } from '../deployments/deployments-extension.ts';
import { GitOpsExtension } from '../gitops/gitops-extension.ts';
import { ImageWatchExtension } from '../redeploy/image-watch-extension.ts';
import { drawSwarmScenario, type SwarmScenario } from '../swarm/swarm-scenario.ts';
import type { Extensions } from '../swarm/swarm-world.ts';
import { UpgradeExtension } from '../upgrades/upgrade-extension.ts';
import { UsageExtension } from '../usage/usage-extension.ts';

export const CONTROLLER_EXTENSIONS = {
  'extension alerts': (context) => new AlertsExtension(context),
  'extension usage': (context) => new UsageExtension(context),
  'extension upgrade': (context) => new UpgradeExtension(context),
  'extension gitops': (context) => new GitOpsExtension(context),
  'extension imageWatch': (context) => new ImageWatchExtension(context),
  'extension autoscale': (context) => new AutoscaleExtension(context),
  'extension certificates': (context) => new CertificatesExtension(context),
  'extension deployments': () => new DeploymentsExtension(),
} satisfies Extensions;

/** A swarm scenario with frequent failovers. Few service changes keep a seed cheap. */
export function drawControllersScenario(random: Prng): SwarmScenario {
  return {
    ...drawSwarmScenario(random.fork('swarm')),
    managers: random.pick([1, 3, 3, 3, 3]),
    hosts: 3 + random.nextInt(3),
    safetyMs: 60_000 + random.nextInt(40_000),
    commandsPerMinute: 4 + random.nextInt(8),
    transferPerMinute: 1 + random.nextInt(6),
    roleChangesPerMinute: 0,
  };
}
