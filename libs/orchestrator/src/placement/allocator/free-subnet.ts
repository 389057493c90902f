import { containsPrefix, lastOf, overlapsPrefix, requirePrefix, type IpPrefix } from '@skep/kernel';
import { isSummaryRoute, likelyVpcOf, type HostRange } from '@skep/model/host-ranges';

interface SubnetRequest {
  readonly pools: readonly string[];
  /** The acceptable sizes, in order of preference. */
  readonly prefixLengths: readonly number[];
  /** The first subnet of a pool is reserved for the ingress network, as in Swarm. */
  readonly isIngress: boolean;
  readonly used: readonly IpPrefix[];
  readonly hosts: readonly HostRange[];
}

/** The range to avoid for a host's range, from the safest rule to the last resort. */
const AVOIDANCE: readonly ((range: IpPrefix, pool: IpPrefix) => IpPrefix | [])[] = [
  likelyVpcOf,
  (range) => range,
  (range, pool) => (containsPrefix(range, pool) ? [] : range),
];

/** Returns the first free subnet of the pools. It is in the likely VPC of a host only if no other one is free. */
export function freeSubnet(request: SubnetRequest): IpPrefix | undefined {
  for (const avoid of AVOIDANCE) {
    for (const pool of request.pools.map((text) => requirePrefix(text))) {
      const avoided = request.hosts
        .filter(({ subnet }) => !(isSummaryRoute(subnet) && containsPrefix(subnet, pool)))
        .flatMap(({ subnet }) => avoid(subnet, pool));
      const taken = [...request.used, ...avoided]
        .filter((range) => overlapsPrefix(range, pool))
        .sort((a, b) => Number(a.first - b.first));
      const [subnet] = request.prefixLengths.flatMap(
        (prefixLength) => firstGap(pool, prefixLength, taken, request.isIngress) ?? [],
      );
      if (subnet !== undefined) {
        return subnet;
      }
    }
  }
  return undefined;
}

/** `taken` is sorted by first address. */
function firstGap(
  pool: IpPrefix,
  prefixLength: number,
  taken: readonly IpPrefix[],
  isIngress: boolean,
): IpPrefix | undefined {
  const size = 1n << BigInt(32 - prefixLength);
  let first = pool.first + (isIngress || prefixLength === pool.prefixLength ? 0n : size);
  for (const range of taken) {
    if (range.first < first + size && lastOf(range) >= first) {
      first = (lastOf(range) / size + 1n) * size;
    }
  }
  return first + size - 1n <= lastOf(pool) ? { family: 4, first, prefixLength } : undefined;
}
