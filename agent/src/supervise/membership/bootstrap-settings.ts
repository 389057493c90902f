import { SwarmError, defined } from '@skep/kernel';
import { assertValidPools } from '@skep/model/address-pools';
import { DEFAULT_SUBNET_PREFIX_LENGTH } from '@skep/model/defaults';
import { rangesOf } from '@skep/model/host-ranges';
import { isPublicAddress } from '@skep/model/node-addresses';
import type { BootstrapSettings } from '@skep/wire';

import type { NodeAddresses } from '../address/address.ts';
import type { SwarmInitOptions } from './node-control.ts';

/** Returns the settings that the first manager reads to create a cluster. @throws SwarmError for an invalid pool. */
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
  const addressPools = options.addressPools?.length === 0 ? undefined : options.addressPools?.slice();
  if (addressPools !== undefined) {
    assertValidPools(
      { addressPools, subnetPrefixLength: subnetPrefixLength ?? DEFAULT_SUBNET_PREFIX_LENGTH },
      rangesOf(host.hostNetworks, 'this host'),
    );
  }
  return defined({
    clusterName: 'default',
    ...host,
    addressPools,
    hostNetworks: [...host.hostNetworks],
    subnetPrefixLength,
    availability,
    encryptNetworks: options.encryptNetworks === true ? true : undefined,
  });
}

/** Returns whether a new cluster encrypts its networks. @throws SwarmError `failed_precondition` if this host cannot. */
export async function chooseEncryption(
  { encryptNetworks }: SwarmInitOptions,
  { advertiseAddr, dataPathAddr = advertiseAddr }: Pick<NodeAddresses, 'advertiseAddr' | 'dataPathAddr'>,
  host: { checkObstacle(): Promise<string | undefined> },
): Promise<boolean> {
  const isWanted = encryptNetworks ?? isPublicAddress(dataPathAddr);
  const obstacle = isWanted ? await host.checkObstacle() : undefined;
  if (obstacle === undefined) {
    return isWanted;
  }
  throw new SwarmError(
    'failed_precondition',
    encryptNetworks === true
      ? `--encrypt-networks: ${obstacle}`
      : `${dataPathAddr} is a public address, so traffic between nodes must be encrypted, but ${obstacle}. ` +
          'Alternatively, set a private --data-path-addr, or accept plain text with "swarm init --encrypt-networks=false"',
  );
}
