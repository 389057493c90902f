import type { IpFamily } from '@skep/kernel';
import { isEncryptedNetwork } from '@skep/model/network-encryption';
import type { WirePeer } from '@skep/wire';

import { endpointsOn, hasEncryptedLinks, usablePeers, type ActiveOverlay } from '../state/active-overlays.ts';
import { targetPortOf } from '../state/endpoint-targets.ts';
import { tunnelVxlanPrefix } from '../state/naming.ts';
import type { PlanInput } from '../state/plan-input.ts';
import { ruleFor } from './policy-terms.ts';
import type { NftChain } from './render-nft.ts';

function chain(hook: string, rules: readonly string[]): NftChain {
  return { hook: `type filter hook ${hook}; policy accept;`, rules };
}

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
  return inbound.length === 0
    ? []
    : [
        ['prerouting_encrypted', chain('prerouting priority raw', inbound)],
        // After source NAT, so that masqueraded connections pass.
        ['postrouting_encrypted', chain('postrouting priority srcnat + 10', outbound)],
      ];
}

/**
 * Returns the chain that drops a mesh task's UDP reply to another node if conntrack has lost the flow. The reply would
 * leave as a new outbound flow, in plain text. UDP has no flags, so the source port identifies it.
 */
export function udpReplyGuard(
  { cluster, directory }: PlanInput,
  ingress: ActiveOverlay | undefined,
  peers: ReadonlyMap<string, WirePeer>,
): [name: string, chain: NftChain][] {
  if (cluster === undefined || ingress === undefined || !isEncryptedNetwork(ingress.network.driverOpts)) {
    return [];
  }
  const sources = endpointsOn(ingress, directory.endpointsBy.node.get(cluster.self.nodeId)).flatMap(
    ({ address, serviceId, targets }) =>
      (directory.services.get(serviceId)?.ingressPorts ?? [])
        .filter(({ protocol }) => protocol === 'udp')
        .map((port) => `${address} . ${String(targetPortOf({ targets }, port))}`),
  );
  if (sources.length === 0 || peers.size === 0) {
    return [];
  }
  const nodes = [...peers.values()].map(({ addr }) => addr);
  const setOf = (items: readonly string[]): string => `{ ${[...new Set(items)].sort().join(', ')} }`;
  const group = String(ingress.group);
  const rule =
    `meta iifgroup ${group} meta oifgroup != ${group} ct state new ` +
    `ip daddr ${setOf(nodes)} ip saddr . udp sport ${setOf(sources)} drop`;
  return [['forward_encrypted', chain('forward priority filter - 10', [rule])]];
}

/**
 * Returns the chains for the encrypted links of plain networks. Such a link has a smaller MTU than the containers, and
 * accepts no VXLAN packet from outside the tunnel.
 */
export function encryptedLinkChains(
  family: IpFamily,
  { cluster, naming }: PlanInput,
): [name: string, chain: NftChain][] {
  if (cluster === undefined || !hasEncryptedLinks(cluster)) {
    return [];
  }
  // Path MTU discovery alone would fail for a client of the mesh that gets no ICMP.
  const clamp = ['iifname', 'oifname'].map(
    (side) => `${side} "${tunnelVxlanPrefix(naming)}*" tcp flags syn tcp option maxseg size set rt mtu`,
  );
  const vxlan = `udp dport ${String(cluster.self.dataPathPort)}`;
  const peers = usablePeers(cluster).flatMap((peer) => (peer.hasEncryptedLinks === true ? [peer.addr] : []));
  const plain =
    cluster.portSettings?.hasEncryptedLinks === true
      ? [`${vxlan} drop`]
      : ruleFor(`${vxlan} ip saddr`, peers, 'drop');
  const forward: [string, NftChain] = ['forward_links', chain('forward priority mangle', clamp)];
  return family === 4 ? [forward, ['input_links', chain('input priority filter', plain)]] : [forward];
}
