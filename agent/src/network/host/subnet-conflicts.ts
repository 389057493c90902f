import {
  containsIp,
  formatIp,
  isDeepEqual,
  overlapsPrefix,
  parseIp,
  parsePrefix,
  requirePrefix,
  type IpAddress,
  type IpPrefix,
} from '@skep/kernel';
import type { WireNetwork } from '@skep/wire';

import { overlayPools } from '../state/ipv6-overlays.ts';
import type { ClusterTopology, LocalNetwork } from '../state/state.ts';

/**
 * Returns an error message, by network ID, for each overlay network whose subnet contains an address that the host
 * needs. Routes to its containers would cut the host off from the managers, its peers, its gateway or its resolvers.
 * A subnet inside or around that of a bridge network is also a conflict, because nftables would reject the entire table.
 */
export function subnetConflicts(
  cluster: ClusterTopology,
  host: { readonly gateways?: readonly string[]; readonly resolvers?: readonly string[] },
  localNetworks: readonly LocalNetwork[] = [],
): ReadonlyMap<string, string> {
  const needed = [
    ...[cluster.self.dataPathAddr, ...cluster.peers.map(({ addr }) => addr)].map(named('the host')),
    ...(cluster.managers ?? []).map(named('the manager')),
    ...(host.gateways ?? []).map(named("this host's gateway")),
    ...(host.resolvers ?? []).map(named("this host's resolver")),
  ].flatMap(({ address: text, what }) => {
    const address = parseIp(text);
    return address === undefined ? [] : [{ address, what }];
  });
  const bridges = bridgesOf(localNetworks);
  const conflicts = new Map<string, string>();
  for (const network of cluster.networks) {
    const message = describeConflict(network, needed) ?? describeOverlap(network, bridges, isNested);
    if (message !== undefined) {
      conflicts.set(network.id, message);
    }
  }
  return conflicts;
}

/** Returns a message for each bridge network that hides a node, or that has the subnet of an overlay network. */
export function bridgeConflicts(
  cluster: ClusterTopology | undefined,
  hostNetworks: readonly string[],
  localNetworks: readonly LocalNetwork[],
): string[] {
  const bridges = bridgesOf(localNetworks);
  const routes = hostNetworks.flatMap((text) => parsePrefix(text) ?? []);
  const nodes = nodeAddresses(cluster).flatMap((text) => parseIp(text) ?? []);
  const hiding = bridges.flatMap(({ name, subnet, prefix }) => {
    const specific = routes.filter(({ prefixLength }) => prefixLength > prefix.prefixLength);
    const hidden = nodes.find(
      (ip) => containsIp(prefix, ip) && !specific.some((route) => containsIp(route, ip)),
    );
    return hidden === undefined
      ? []
      : `network ${name}: subnet ${subnet} hides the node ${formatIp(hidden)}; recreate the network, or add a more specific route`;
  });
  const equal = (cluster?.networks ?? []).flatMap(
    (network) => describeOverlap(network, bridges, isDeepEqual) ?? [],
  );
  return [...hiding, ...equal];
}

export function nodeAddresses(cluster: ClusterTopology | undefined): string[] {
  return [...(cluster?.peers ?? []).map(({ addr }) => addr), ...(cluster?.managers ?? [])];
}

interface Bridge {
  readonly name: string;
  readonly subnet: string;
  readonly prefix: IpPrefix;
}

function bridgesOf(networks: readonly LocalNetwork[]): Bridge[] {
  return networks.flatMap(({ name, subnet, macvlan, configOnly }) =>
    subnet === undefined || (macvlan ?? configOnly) !== undefined
      ? []
      : { name, subnet, prefix: requirePrefix(subnet) },
  );
}

const isNested = (a: IpPrefix, b: IpPrefix): boolean =>
  a.prefixLength !== b.prefixLength && overlapsPrefix(a, b);

function describeOverlap(
  { name, subnets }: WireNetwork,
  bridges: readonly Bridge[],
  matches: (a: IpPrefix, b: IpPrefix) => boolean,
): string | undefined {
  const prefixes = subnets.flatMap(({ subnet }) => parsePrefix(subnet) ?? []);
  const bridge = bridges.find(({ prefix }) => prefixes.some((one) => matches(one, prefix)));
  return (
    bridge &&
    `network ${name} overlaps the local network ${bridge.name} (${bridge.subnet}); recreate one of them with another subnet`
  );
}

const named =
  (what: string) =>
  (address: string): { readonly address: string; readonly what: string } => ({ address, what });

function describeConflict(
  network: WireNetwork,
  needed: readonly { readonly address: IpAddress; readonly what: string }[],
): string | undefined {
  for (const { subnet } of overlayPools(network)) {
    const prefix = parsePrefix(subnet);
    const found = prefix === undefined ? undefined : needed.find((one) => containsIp(prefix, one.address));
    if (found !== undefined) {
      return (
        `network ${network.name}: subnet ${subnet} contains ${found.what} ${formatIp(found.address)}; ` +
        'recreate it with a subnet that no host uses'
      );
    }
  }
  return undefined;
}
