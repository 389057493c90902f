import {
  SwarmError,
  containsPrefix,
  isDeepEqual,
  overlapsPrefix,
  parsePrefix,
  requirePrefix,
} from '@skep/kernel';

import type { Network } from '../networks/network.ts';
import { describeRange, isSummaryRoute, type HostRange } from '../nodes/host-ranges.ts';
import type { Cluster } from './cluster.ts';
import { DEFAULT_ADDRESS_POOLS, DEFAULT_SUBNET_PREFIX_LENGTH } from './defaults.ts';

/** The default pool of Docker. */
export const DOCKER_ADDRESS_POOL = '10.0.0.0/8';

const POOLS_MAX = 16;
const SPECIAL_RANGES = ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '224.0.0.0/3'];
const EXTENDED_POOLS = [...DEFAULT_ADDRESS_POOLS, DOCKER_ADDRESS_POOL];

export type PoolSettings = Pick<Cluster, 'addressPools' | 'subnetPrefixLength'>;

/** Returns the pools of a new cluster. Few subnets larger than /20 fit in the defaults, so Docker's pool follows them. */
export function defaultAddressPools(prefixLength = DEFAULT_SUBNET_PREFIX_LENGTH): string[] {
  return (prefixLength < 20 ? EXTENDED_POOLS : DEFAULT_ADDRESS_POOLS).filter(
    (pool) => requirePrefix(pool).prefixLength <= prefixLength,
  );
}

/** Returns the pools that the Docker API reports. Clients expect Docker's default, which contains Skep's. */
export function dockerAddressPools(pools: readonly string[]): readonly string[] {
  const isDefault = isDeepEqual(pools, DEFAULT_ADDRESS_POOLS) || isDeepEqual(pools, EXTENDED_POOLS);
  return isDefault ? [DOCKER_ADDRESS_POOL] : pools;
}

/** @throws SwarmError `invalid_argument` if a pool cannot supply subnets, or is inside a network of `hosts`. */
export function assertValidPools(
  { addressPools, subnetPrefixLength }: PoolSettings,
  hosts: readonly HostRange[] = [],
): void {
  const reject = (path: string, message: string): never => {
    throw new SwarmError('invalid_argument', message, { fields: [{ path, code: 'invalid', message }] });
  };
  if (addressPools.length === 0 || addressPools.length > POOLS_MAX) {
    reject('addressPools', `specify 1 to ${String(POOLS_MAX)} default address pools`);
  }
  addressPools.forEach((pool, index) => {
    const problem = poolProblem(pool, subnetPrefixLength, hosts);
    if (problem !== undefined) {
      reject(`addressPools[${String(index)}]`, `invalid default address pool: ${pool} ${problem}`);
    }
  });
}

function poolProblem(text: string, prefixLength: number, hosts: readonly HostRange[]): string | undefined {
  const pool = parsePrefix(text);
  if (pool?.family !== 4) {
    return 'is not an IPv4 subnet; use CIDR notation, such as 10.80.0.0/13';
  }
  if (pool.prefixLength > prefixLength) {
    return `is smaller than one /${String(prefixLength)} subnet; use a larger pool or a longer mask`;
  }
  const special = SPECIAL_RANGES.find((range) => overlapsPrefix(requirePrefix(range), pool));
  if (special !== undefined) {
    return `overlaps the reserved range ${special}; use a private range`;
  }
  const host = hosts.find(({ subnet }) => !isSummaryRoute(subnet) && containsPrefix(subnet, pool));
  return host && `is inside ${describeRange(host)}; use a range that no host needs`;
}

/** Whether the leader adds and removes the subnets of a network: true for an ingress network without an explicit subnet. */
export function followsPools({ spec }: Pick<Network, 'spec'>): boolean {
  return spec.ingress === true && (spec.ipam?.configs ?? []).every(({ subnet = '' }) => subnet === '');
}

export function isInPools(subnet: string, pools: readonly string[]): boolean {
  return pools.some((pool) => containsPrefix(requirePrefix(pool), requirePrefix(subnet)));
}
