import type { IpFamily } from '@skep/kernel';
import { isEncryptedNetwork } from '@skep/model';

import type { ActiveOverlay } from '../state/active-overlays.ts';
import type { NftChain } from './render-nft.ts';

/**
 * Returns the chain that drops packets with a source address of an encrypted network from any other device. Otherwise a
 * plain packet from the LAN could be forwarded as part of an established connection.
 */
export function encryptionGuard(
  family: IpFamily,
  overlays: readonly ActiveOverlay[],
): [name: string, chain: NftChain][] {
  const encrypted = overlays.filter(({ network }) => isEncryptedNetwork(network.driverOpts));
  const rules = encrypted.flatMap(({ subnets, group }) =>
    subnets.map(
      ({ subnet }) =>
        `${family === 4 ? 'ip' : 'ip6'} saddr ${subnet} meta iifgroup != ${String(group)} iif != "lo" drop`,
    ),
  );
  const hook = 'type filter hook prerouting priority raw; policy accept;';
  return rules.length === 0 ? [] : [['prerouting_encrypted', { hook, rules }]];
}
