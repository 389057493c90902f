import type { IpFamily } from '@skep/kernel';
import { isEncryptedNetwork } from '@skep/model';

import type { ActiveOverlay } from '../state/active-overlays.ts';
import type { NftChain } from './render-nft.ts';

/**
 * Returns the chains that keep the addresses of encrypted networks on the devices of their network, whatever the host's
 * routes are.
 */
export function encryptionGuard(
  family: IpFamily,
  overlays: readonly ActiveOverlay[],
): [name: string, chain: NftChain][] {
  const ip = family === 4 ? 'ip' : 'ip6';
  const inbound: string[] = [];
  const outbound: string[] = [];
  for (const overlay of overlays.filter(({ network }) => isEncryptedNetwork(network.driverOpts))) {
    const group = String(overlay.group);
    for (const { subnet } of overlay.subnets) {
      // A plain packet from the LAN could be forwarded as part of an established connection.
      inbound.push(`${ip} saddr ${subnet} meta iifgroup != ${group} iif != "lo" drop`);
      outbound.push(
        `${ip} daddr ${subnet} meta oifgroup != ${group} oif != "lo" drop`,
        `${ip} saddr ${subnet} meta oifgroup != ${group} oif != "lo" drop`,
      );
    }
    if (overlay.network.isIngress) {
      // See `GUARDED_GATEWAY_MAC`.
      inbound.push(`meta iifgroup ${group} meta pkttype set host`);
      // If conntrack has lost a mesh connection, a reply looks like a new outbound connection.
      outbound.push(
        `meta iifgroup ${group} meta oifgroup != ${group} ct state new tcp flags & (syn | ack) != syn drop`,
      );
    }
  }
  const chain = (hook: string, rules: readonly string[]): NftChain => ({
    hook: `type filter hook ${hook}; policy accept;`,
    rules,
  });
  return inbound.length === 0
    ? []
    : [
        ['prerouting_encrypted', chain('prerouting priority raw', inbound)],
        // After source NAT, so that masqueraded connections pass.
        ['postrouting_encrypted', chain('postrouting priority srcnat + 10', outbound)],
      ];
}
