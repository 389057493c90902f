import { dualStackOf, type DualStack } from '@skep/model/dual-stack';
import type { WireNetwork } from '@skep/wire';

/** Returns the subnets of an overlay network, of both families. */
export function overlayPools({ subnets, ipv6 }: WireNetwork): WireNetwork['subnets'] {
  return ipv6 === undefined ? subnets : [...subnets, ipv6];
}

/** Returns the address mapping of each dual-stack network, by ID. */
export function dualStacksOf(networks: readonly WireNetwork[]): ReadonlyMap<string, DualStack> {
  return new Map(
    networks.flatMap((network) => {
      const mapping = dualStackOf(overlayPools(network));
      return mapping === undefined ? [] : [[network.id, mapping] as const];
    }),
  );
}
