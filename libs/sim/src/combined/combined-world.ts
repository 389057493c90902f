import { CA_EXTENSIONS } from '../ca-rotation/ca-rotation-world.ts';
import { CONTROLLER_EXTENSIONS } from '../controllers/controllers-world.ts';
import { ONE_OFF_EXTENSIONS } from '../one-off/one-off-world.ts';
import { REBALANCE_EXTENSIONS } from '../rebalance/rebalance-world.ts';
import { ReleasesExtension } from '../releases/releases-extension.ts';
import { SCHEDULE_EXTENSIONS } from '../schedules/schedules-world.ts';
import { STACK_EXTENSIONS } from '../stacks/stacks-world.ts';
import { storageExtensions } from '../storage/storage-world.ts';
import type { Extensions } from '../swarm/swarm-world.ts';
import { SERVICE_EXTENSIONS } from '../swarm/workload.ts';
import { UpgradeExtension } from '../upgrades/upgrade-extension.ts';
import { AvailabilityExtension } from './availability-extension.ts';
import type { CombinedScenario, Feature } from './combined-scenario.ts';

/** Returns the extensions of a scenario's features. */
export function combinedExtensions(scenario: CombinedScenario): Extensions {
  const extensionsOf = (feature: Feature): Extensions => {
    switch (feature) {
      case 'services':
        return SERVICE_EXTENSIONS;
      case 'storage':
        return storageExtensions(scenario);
      case 'schedules':
        return SCHEDULE_EXTENSIONS;
      case 'stacks':
        return STACK_EXTENSIONS;
      case 'oneOff':
        return ONE_OFF_EXTENSIONS;
      case 'rebalance':
        return REBALANCE_EXTENSIONS;
      case 'releases':
        return { releases: (context) => new ReleasesExtension(context) };
      case 'ca':
        return CA_EXTENSIONS;
      case 'upgrade':
        return { upgrade: (context) => new UpgradeExtension(context) };
      default:
        return { [feature]: CONTROLLER_EXTENSIONS[`extension ${feature}`] };
    }
  };
  return {
    ...Object.fromEntries(scenario.features.flatMap((feature) => Object.entries(extensionsOf(feature)))),
    availability: (context) => new AvailabilityExtension(context, scenario),
  };
}
