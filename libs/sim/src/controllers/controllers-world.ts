import { Prng } from '@skep/kernel';

import { AlertsExtension } from '../alerts/alerts-extension.ts';
import { AutoscaleExtension } from '../autoscale/autoscale-extension.ts';
import { CertificatesExtension } from '../certificates/certificates-extension.ts';
import type { ControllersPlant } from '../core/plants.ts';
import { GitOpsExtension } from '../gitops/gitops-extension.ts';
import { ImageWatchExtension } from '../redeploy/image-watch-extension.ts';
import type { ControllersExtension, ExtensionContext } from '../swarm/controllers-extension.ts';
import { drawSwarmScenario, type SwarmScenario } from '../swarm/swarm-scenario.ts';
import { SwarmWorld, type SwarmRun } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { UpgradeExtension } from '../upgrades/upgrade-extension.ts';
import { UsageExtension } from '../usage/usage-extension.ts';

/** The key names the extension's random stream. */
const EXTENSIONS: Readonly<Record<string, (context: ExtensionContext) => ControllersExtension>> = {
  alerts: (context) => new AlertsExtension(context),
  usage: (context) => new UsageExtension(context),
  upgrade: (context) => new UpgradeExtension(context),
  gitops: (context) => new GitOpsExtension(context),
  imageWatch: (context) => new ImageWatchExtension(context),
  autoscale: (context) => new AutoscaleExtension(context),
  certificates: (context) => new CertificatesExtension(context),
};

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

/**
 * Runs the swarm world with all extensions at once.
 * @throws Violation when a property does not hold.
 */
export async function runControllersWorld(seed: number, plant?: ControllersPlant): Promise<SwarmRun> {
  const root = new Prng(seed);
  const scenario = drawControllersScenario(root.fork('controllers scenario'));
  const extensions: ControllersExtension[] = [];
  const world = new SwarmWorld(seed, undefined, combine(scenario, extensions));
  for (const [name, create] of Object.entries(EXTENSIONS)) {
    extensions.push(create({ world, random: root.fork(`extension ${name}`), plant }));
  }
  const run = await world.run();
  return { ...Object.fromEntries(extensions.flatMap((each) => Object.entries(each.figures()))), ...run };
}

function combine(scenario: SwarmScenario, extensions: readonly ControllersExtension[]): WorldExtension {
  const first = <T>(get: (extension: ControllersExtension) => T | undefined): T | undefined =>
    extensions.map(get).find((value) => value !== undefined);
  return {
    scenario,
    engineOf: (nodeId) => first((each) => each.engineOf?.(nodeId)),
    isLegacyManager: (nodeId) => extensions.some((each) => each.isLegacyManager?.(nodeId) === true),
    setUp: (tx) => extensions.forEach((each) => each.setUp?.(tx)),
    start: () => extensions.forEach((each) => each.start?.()),
    duties: (manager) => {
      const all = extensions.map((each) => each.duties(manager));
      return {
        leader: all.flatMap(({ leader }) => leader ?? []),
        follower: all.flatMap(({ follower }) => follower ?? []),
      };
    },
    onSession: (...args) => extensions.forEach((each) => each.onSession?.(...args)),
    onContainer: (...args) => extensions.forEach((each) => each.onContainer?.(...args)),
    onApplied: (...args) => extensions.forEach((each) => each.onApplied?.(...args)),
    problem: () => first((each) => each.problem()),
  };
}
