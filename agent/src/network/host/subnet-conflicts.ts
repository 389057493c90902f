import { containsIp, formatIp, parseIp, parsePrefix, type IpAddress } from '@skep/kernel';
import type { WireNetwork } from '@skep/wire';

import { overlayPools } from '../state/ipv6-overlays.ts';
import type { ClusterNetworkState } from '../state/state.ts';

/**
 * Returns an error message, by network ID, for each overlay network whose subnet contains an address that the host
 * needs. Routes to its containers would cut the host off from the managers, its peers, its gateway or its resolvers.
 */
export function subnetConflicts(
  cluster: ClusterNetworkState,
  host: { readonly gateways?: readonly string[]; readonly resolvers?: readonly string[] },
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
  const conflicts = new Map<string, string>();
  for (const network of cluster.networks) {
    const message = describeConflict(network, needed);
    if (message !== undefined) {
      conflicts.set(network.id, message);
    }
  }
  return conflicts;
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
