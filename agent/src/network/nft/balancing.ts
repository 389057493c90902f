/** The chains that pick one of a service's tasks for a new connection. */
import type { IpFamily } from '@skep/kernel';

import type { NftChain } from './render-nft.ts';

/**
 * The chains for up to this many tasks always exist, so that a task's start or stop changes only set elements. Those of
 * the mesh must also be created with their map: nft 1.0.6 cannot add a rule for it later.
 */
const FIXED_CHAINS = 16;

export type NamedChain = readonly [name: string, chain: NftChain];

/** Returns the chains that exist with the maps `service_targets` and `mesh_targets`. */
export function fixedBalancers(family: IpFamily): NamedChain[] {
  return Array.from({ length: FIXED_CHAINS }, (_, index) => index + 1).flatMap((count) =>
    family === 4 ? [sharedVipChain(4, count), sharedMeshChain(count)] : [sharedVipChain(6, count)],
  );
}

/** Returns the chain for a VIP with these tasks. Without numbered maps, each VIP has its own. */
export function vipChain(address: string, targets: readonly string[], hasNumberedMaps: boolean): NamedChain {
  return hasNumberedMaps
    ? sharedVipChain(address.includes(':') ? 6 : 4, targets.length)
    : [`vip_${address.replaceAll(/[.:]/g, '_')}`, { rules: [`dnat to ${balanceOver(targets.toSorted())}`] }];
}

/** Returns the chain for a port of the routing mesh. Each target is `ADDRESS . PORT`. */
export function meshChain(
  { protocol, port }: { readonly protocol: string; readonly port: number },
  targets: readonly string[],
  hasNumberedMaps: boolean,
): NamedChain {
  return hasNumberedMaps && targets.length <= FIXED_CHAINS
    ? sharedMeshChain(targets.length)
    : [`mesh_${protocol}_${String(port)}`, { rules: meshRules(protocol, portsByAddress(targets)) }];
}

export function portsByAddress(targets: readonly string[]): Map<string, number> {
  return new Map(
    targets.toSorted().map((target) => {
      const [address = '', port] = target.split(' . ');
      return [address, Number(port)];
    }),
  );
}

function sharedVipChain(family: IpFamily, count: number): NamedChain {
  const key = `${family === 4 ? 'ip' : 'ip6'} daddr . numgen random mod ${String(count)}`;
  return [`one_of_${String(count)}`, { rules: [`dnat to ${key} map @service_targets`] }];
}

function sharedMeshChain(count: number): NamedChain {
  const key = `meta l4proto . th dport . numgen random mod ${String(count)}`;
  return [`mesh_of_${String(count)}`, { rules: [`dnat ip to ${key} map @mesh_targets`] }];
}

/** Returns one rule per target port. Each takes its share of the connections that the earlier rules have left. */
function meshRules(protocol: string, targets: ReadonlyMap<string, number>): string[] {
  let remaining = targets.size;
  return [...Map.groupBy(targets.keys(), (address) => targets.get(address))].map(([port, addresses]) => {
    const share =
      addresses.length < remaining
        ? `numgen random mod ${String(remaining)} { ${[...addresses.keys()].join(', ')} } `
        : '';
    remaining -= addresses.length;
    return `meta l4proto ${protocol} ${share}dnat to ${balanceOver(addresses)} : ${String(port)}`;
  });
}

function balanceOver(addresses: readonly string[]): string {
  const [only] = addresses;
  if (addresses.length === 1 && only !== undefined) {
    return only;
  }
  const targets = addresses.map((address, index) => `${String(index)} : ${address}`);
  return `numgen random mod ${String(addresses.length)} map { ${targets.join(', ')} }`;
}
