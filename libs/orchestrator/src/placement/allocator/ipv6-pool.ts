import {
  SwarmError,
  defined,
  fail,
  formatIp,
  formatPrefix,
  ok,
  overlapsPrefix,
  present,
  requireIp,
  requirePrefix,
  sha256Hex,
  type IpPrefix,
  type Result,
} from '@skep/kernel';
import { BRIDGE_OPTION, type IpamConfig, type Network, type NetworkSpec } from '@skep/model';
import { IPV6_MTU_MIN, dualStackOf, isIpv6Pool } from '@skep/model/dual-stack';

type Pool = NonNullable<Network['ipam']>[number];

/** The number of /64 subnets in a /48. */
const SUBNETS_MAX = 1n << 16n;
/** Global unicast and unique local addresses. */
const USABLE = ['2000::/3', 'fc00::/7'].map((text) => requirePrefix(text));

/** Validates the IPv6 settings of a network whose pools are well-formed. @throws SwarmError `invalid_argument`. */
export function assertValidIpv6({ ipv6, ingress, ipam, driverOpts }: NetworkSpec): void {
  const reject = (message: string): never => {
    throw new SwarmError('invalid_argument', message);
  };
  const [{ subnet } = {}, second] = (ipam?.configs ?? []).filter(isIpv6Pool);
  if (ipv6 !== true) {
    if (subnet !== undefined) {
      reject(`ipam configuration: subnet ${subnet} requires IPv6; add --ipv6, or remove the subnet`);
    }
    return;
  }
  if (ingress === true) {
    reject(
      'the ingress network cannot have IPv6; remove --ipv6, and publish ports on IPv6 with "swarm update --publish-ipv6=true"',
    );
  }
  if (second !== undefined) {
    reject(
      `ipam configuration: an overlay network can have only one IPv6 subnet; remove ${second.subnet ?? ''}`,
    );
  }
  const prefix = subnet === undefined ? undefined : requirePrefix(subnet);
  if (
    prefix !== undefined &&
    !USABLE.some((block) => overlapsPrefix(block, prefix) && prefix.prefixLength >= 8)
  ) {
    reject(
      `ipam configuration: subnet ${subnet} is not a global or unique local prefix; example: fd00:1::/64`,
    );
  }
  const mtu = Number(driverOpts?.[BRIDGE_OPTION.mtu] ?? IPV6_MTU_MIN);
  if (mtu < IPV6_MTU_MIN) {
    reject(`${BRIDGE_OPTION.mtu}: ${mtu} is too small for IPv6; use ${IPV6_MTU_MIN} or more`);
  }
}

/** Returns the first free /64 of the cluster's unique local /48 (RFC 4193), which is derived from the cluster ID. */
export function freeIpv6Subnet(clusterId: string, taken: readonly IpPrefix[]): Result<string> {
  const block = BigInt(`0xfd${sha256Hex(new TextEncoder().encode(clusterId)).slice(0, 10)}`) << 80n;
  // A host route that covers the entire block, such as fd00::/8, does not show which part is in use.
  const others = taken.filter(({ family, prefixLength }) => family === 6 && prefixLength >= 48);
  for (let index = 1n; index < SUBNETS_MAX; index += 1n) {
    const candidate = { family: 6, first: block + (index << 64n), prefixLength: 64 } as const;
    if (!others.some((other) => overlapsPrefix(other, candidate))) {
      return ok(formatPrefix(candidate));
    }
  }
  return fail('resource_exhausted', 'no free IPv6 subnet is left; specify one with --subnet');
}

/**
 * Returns the IPv6 pool that goes with a network's IPv4 pools. It needs a counterpart for each IPv4 address, and its
 * gateway and auxiliary addresses must not be the counterpart of an address that can be allocated.
 */
export function ipv6PoolFor(
  ipv4: readonly Pool[],
  config: IpamConfig & { readonly subnet: string },
): Result<Pool> {
  const subnet = formatPrefix(requirePrefix(config.subnet));
  const range = config.range ? formatPrefix(requirePrefix(config.range)) : undefined;
  const mapping = present(dualStackOf([...ipv4, { subnet, range }]), 'the mapping of an IPv6 subnet');
  const derived = mapping.toIpv6(ipv4[0]?.gateway ?? '') ?? '';
  const pool = defined<Pool>({
    subnet,
    range,
    gateway: config.gateway ? formatIp(requireIp(config.gateway)) : derived,
  });
  const conflict = [pool.gateway, ...Object.values(config.auxAddresses ?? {})].find((address) => {
    const counterpart = mapping.toIpv4(address);
    return counterpart !== undefined && !ipv4.some((one) => isNeverAllocated(one, counterpart));
  });
  const remedy =
    conflict === pool.gateway ? `use the gateway ${derived}` : 'reserve that IPv4 address instead';
  const problem =
    sizeProblem(pool, ipv4, mapping.prefixLengthMax) ??
    (conflict &&
      `${conflict} is the IPv6 address of the container that gets ${mapping.toIpv4(conflict)}; ${remedy}`);
  return problem === undefined ? ok(pool) : fail('invalid_argument', `ipam configuration: ${problem}`);
}

function sizeProblem(
  { subnet, range = subnet }: Pool,
  ipv4: readonly Pool[],
  prefixLengthMax: number,
): string | undefined {
  const { prefixLength } = requirePrefix(range);
  if (prefixLength < requirePrefix(subnet).prefixLength) {
    return `subnet ${subnet} does not contain range ${range}`;
  }
  const names = ipv4.map((pool) => pool.subnet).join(' and ');
  return prefixLength > prefixLengthMax
    ? `${range} has fewer addresses than ${names}; use /${prefixLengthMax} or larger`
    : undefined;
}

function isNeverAllocated({ subnet, gateway }: Pool, address: string): boolean {
  return address === gateway || requireIp(address).value === requirePrefix(subnet).first;
}
