import { containsIp, parseIp, parsePrefix, type IpFamily } from '@skep/kernel';
import { dualStackOf } from '@skep/model/dual-stack';
import { isEncryptedNetwork } from '@skep/model/network-encryption';
import type { WireEndpoint, WireNetwork, WirePeer } from '@skep/wire';

import { overlayPools } from './ipv6-overlays.ts';
import { overlayGroup, tunnelVxlanName, vxlanName } from './naming.ts';
import type { PlanInput } from './plan-input.ts';
import type { ClusterTopology } from './state.ts';

/** One address family of an overlay network that is set up on this host. */
export interface ActiveOverlay {
  readonly family: IpFamily;
  readonly network: WireNetwork;
  readonly device: string;
  /** The device for the peers with an encrypted link. Absent without such peers, and on an encrypted network. */
  readonly tunnelDevice?: string | undefined;
  readonly group: number;
  /** Only the valid ones. */
  readonly subnets: readonly { readonly subnet: string; readonly gateway: string }[];
  /** Returns this family's form of an allocated IPv4 address, or undefined if the address is not in the network. */
  readonly addressOf: (ipv4: string) => string | undefined;
}

/**
 * Returns the IPv4 side of the networks to set up, by ID: those with a local container, and ingress, which the routing
 * mesh needs on every host.
 */
export function activeOverlays(
  { cluster, containers, naming }: PlanInput,
  problems: string[],
): ActiveOverlay[] {
  const joined = new Set<string>();
  for (const { attachments } of containers) {
    attachments.forEach(({ networkId, address }) => address !== undefined && joined.add(networkId));
  }
  const hasTunnel = hasEncryptedLinks(cluster);
  return (cluster?.networks ?? [])
    .filter(({ id, isIngress }) => isIngress || joined.has(id))
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .flatMap((network): ActiveOverlay[] => {
      const subnets = validSubnets(network, problems);
      const prefixes = subnets.flatMap(({ subnet }) => parsePrefix(subnet) ?? []);
      const addressOf = (ipv4: string): string | undefined => {
        const address = parseIp(ipv4);
        return address !== undefined && prefixes.some((one) => containsIp(one, address)) ? ipv4 : undefined;
      };
      const [device, group] = [vxlanName(naming, network.vni), overlayGroup(naming, network.vni)];
      const tunnelDevice =
        hasTunnel && !isEncryptedNetwork(network.driverOpts)
          ? tunnelVxlanName(naming, network.vni)
          : undefined;
      return subnets.length === 0
        ? []
        : [{ family: 4, network, device, tunnelDevice, group, subnets, addressOf }];
    });
}

/** Returns the IPv6 side of a dual-stack network. */
export function ipv6Overlay(overlay: ActiveOverlay): ActiveOverlay | undefined {
  const { ipv6 } = overlay.network;
  const mapping = ipv6 && dualStackOf(overlayPools(overlay.network));
  if (ipv6 === undefined || mapping === undefined) {
    return undefined;
  }
  const addressOf = (ipv4: string): string | undefined => overlay.addressOf(ipv4) && mapping.toIpv6(ipv4);
  return { ...overlay, family: 6, subnets: [ipv6], addressOf };
}

function validSubnets(network: WireNetwork, problems: string[]): ActiveOverlay['subnets'] {
  return network.subnets.filter(({ subnet, gateway }) => {
    const prefix = parsePrefix(subnet);
    const address = parseIp(gateway);
    const isValid = prefix?.family === 4 && address !== undefined && containsIp(prefix, address);
    if (!isValid) {
      problems.push(
        `network ${network.name}: subnet ${subnet} with gateway ${gateway} is not usable over IPv4`,
      );
    }
    return isValid;
  });
}

/** Returns those of the endpoints that are on an overlay, with the addresses of its family. */
export function endpointsOn(
  { network, addressOf }: ActiveOverlay,
  endpoints: readonly WireEndpoint[],
): WireEndpoint[] {
  return endpoints.flatMap((endpoint) => {
    const address = endpoint.networkId === network.id ? addressOf(endpoint.address) : undefined;
    return address === undefined ? [] : [{ ...endpoint, address }];
  });
}

/**
 * Nodes at other IPv4 data path addresses, by id. An address can occur twice: a host that is installed again joins as a
 * new node, and the old node stays until it is removed.
 */
export function usablePeers({ peers, self }: Pick<ClusterTopology, 'peers' | 'self'>): WirePeer[] {
  return peers
    .filter(
      ({ nodeId, addr }) =>
        nodeId !== self.nodeId && addr !== self.dataPathAddr && parseIp(addr)?.family === 4,
    )
    .sort((a, b) => (a.nodeId < b.nodeId ? -1 : 1));
}

type Links = Pick<ClusterTopology, 'self' | 'peers' | 'portSettings'>;

/** Whether the traffic of all networks between this host and a peer goes through WireGuard. */
export function isEncryptedLink(cluster: Links | undefined, peer: WirePeer): boolean {
  return (cluster?.portSettings?.hasEncryptedLinks ?? peer.hasEncryptedLinks) === true;
}

export function hasEncryptedLinks(cluster: Links | undefined): boolean {
  return (
    cluster?.peers.some((peer) => peer.nodeId !== cluster.self.nodeId && isEncryptedLink(cluster, peer)) ===
    true
  );
}

/** Returns the VXLAN device through which a network reaches a peer. The other device has no entry for that peer. */
export function deviceToward(
  { device, tunnelDevice }: ActiveOverlay,
  cluster: Links | undefined,
  peer: WirePeer,
): string {
  return isEncryptedLink(cluster, peer) ? (tunnelDevice ?? device) : device;
}
