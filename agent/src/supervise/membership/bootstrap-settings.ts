import { defined } from '@skep/kernel';
import type { BootstrapSettings } from '@skep/wire';

import type { SwarmInitOptions } from './node-control.ts';

/** Returns the settings that the first manager reads to create a cluster. */
export function bootstrapSettings(
  options: SwarmInitOptions,
  host: {
    readonly hostname: string;
    readonly dataPathAddr: string | undefined;
    readonly dataPathPort: number;
    readonly hostNetworks: readonly string[];
  },
): BootstrapSettings {
  const { subnetPrefixLength, availability } = options;
  // An empty list selects the default pools.
  const addressPools = options.addressPools?.length === 0 ? undefined : options.addressPools;
  return defined({
    clusterName: 'default',
    ...host,
    addressPools: addressPools === undefined ? undefined : [...addressPools],
    hostNetworks: [...host.hostNetworks],
    subnetPrefixLength,
    availability,
  });
}
