import { BlockList, isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';

import { SwarmError } from '@skep/kernel';
import { METADATA_ADDRESSES } from '@skep/model/cloud-metadata';

import type { BuildRequest } from '../../api/build-api.ts';
import type { EngineContext } from '../../context/engine-context.ts';

/** Unspecified, loopback, link-local, multicast and broadcast addresses, and the metadata services of clouds. */
const SPECIAL_NETWORKS: readonly string[] = [
  '0.0.0.0/8',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '224.0.0.0/3',
  '::/127',
  'fe80::/10',
  'ff00::/8',
  ...METADATA_ADDRESSES,
];

/** Returns the addresses and subnets that an isolated build cannot reach: `requested`, and those of this host. */
export function blockedNetworksOf(requested: readonly string[]): string[] {
  const own = Object.values(networkInterfaces()).flatMap((each = []) => each.map(({ address }) => address));
  return [...new Set([...SPECIAL_NETWORKS, ...own, ...requested])];
}

/** Whether an IP address is in one of `networks`. An IPv4-mapped address counts as its IPv4 address. */
export function isInNetworks(networks: readonly string[], address: string): boolean {
  const list = new BlockList();
  for (const network of networks) {
    const [base = '', length] = network.split('/');
    const family = familyOf(base);
    list.addSubnet(base, Number(length ?? (family === 'ipv6' ? 128 : 32)), family);
  }
  return list.check(address, familyOf(address));
}

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIPv6(address) ? 'ipv6' : 'ipv4');

/** Returns the check for the downloads of a build, which the daemon makes from the host's network. */
export function downloadCheckOf({
  request: { blockedNetworks },
  context,
}: {
  readonly request: Pick<BuildRequest, 'blockedNetworks'>;
  readonly context: Pick<EngineContext, 'networks'>;
}): (host: string, address: string) => void {
  return (host, address) => {
    if (isInNetworks(context.networks?.metadataAddresses ?? METADATA_ADDRESSES, address)) {
      throw new SwarmError(
        'permission_denied',
        `cannot download from ${host}: ${address} is an address of the cloud's metadata service, which builds cannot reach; pass the value as a build secret instead`,
      );
    }
    if (blockedNetworks !== undefined && isInNetworks(blockedNetworksOf(blockedNetworks), address)) {
      throw new SwarmError(
        'permission_denied',
        `cannot download from ${host}: ${address} is an address of a node or its containers, which requires the permission host.network; put the file in the build context instead`,
      );
    }
  };
}
