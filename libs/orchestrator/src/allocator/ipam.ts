import {
  SwarmError,
  containsIp,
  fail,
  formatIp,
  formatPrefix,
  lastOf,
  ok,
  overlapsPrefix,
  parseIp,
  parsePrefix,
  requirePrefix,
  type IpPrefix,
  type Result,
} from '@skep/kernel';
import type { IpamConfig, Network, NetworkSpec } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { describeRange, hostRanges, type HostRange } from './host-ranges.ts';

/** Subnet, gateway and range of a network as stored once allocated. */
export type NetworkIpam = NonNullable<Network['ipam']>;

/** Whether a network is built by Skep over all hosts; others (`host`, `bridge`) belong to each host. */
export function isOverlay(spec: NetworkSpec): boolean {
  return spec.driver === undefined || spec.driver === 'overlay';
}

/** Subnets of all networks, as given by users or chosen by the allocator. */
function usedSubnets(tx: ReadTx, exceptId: string): IpPrefix[] {
  const used: IpPrefix[] = [];
  for (const network of tx.list('network')) {
    if (network.id !== exceptId) {
      const texts = network.ipam ?? (network.spec.ipam?.configs ?? []).filter(hasSubnet);
      texts.forEach(({ subnet }) => used.push(requirePrefix(subnet)));
    }
  }
  return used;
}

function hasSubnet(config: IpamConfig): config is IpamConfig & { subnet: string } {
  return config.subnet !== undefined && config.subnet !== '';
}

/**
 * Chooses the subnets of a network: those its spec names, or the first free one of the cluster's pools. None that covers
 * addresses of `hosts`: they could not be reached from where the network is.
 * The 0th subnet of a pool is left to the ingress network, so that the first overlay gets 10.0.1.0/24 as in Swarm.
 */
export function chooseSubnets(
  tx: ReadTx,
  network: Pick<Network, 'id' | 'spec'>,
  hosts: readonly HostRange[] = hostRanges(tx),
): Result<NetworkIpam> {
  const used = usedSubnets(tx, network.id);
  const configs = (network.spec.ipam?.configs ?? []).filter(hasSubnet);
  if (configs.length === 0) {
    return chooseFromPools(tx, network.spec.ingress === true, { used, hosts });
  }
  const ipam: NetworkIpam = [];
  for (const config of configs) {
    const subnet = requirePrefix(config.subnet);
    if (used.some((other) => overlapsPrefix(other, subnet))) {
      return fail('failed_precondition', 'Pool overlaps with other one on this address space', {
        details: { subnet: config.subnet },
      });
    }
    const clash = hosts.find((host) => overlapsPrefix(host.subnet, subnet));
    if (clash !== undefined) {
      return fail(
        'failed_precondition',
        `subnet ${config.subnet} overlaps ${describeRange(clash)}, which containers could then not reach; choose another subnet`,
        { details: { subnet: config.subnet } },
      );
    }
    used.push(subnet);
    const gateway = config.gateway ?? firstAddressOf(subnet);
    ipam.push({
      subnet: formatPrefix(subnet),
      gateway,
      ...(config.range === undefined || config.range === '' ? {} : { range: config.range }),
    });
  }
  return ok(ipam);
}

function chooseFromPools(
  tx: ReadTx,
  isIngress: boolean,
  taken: { readonly used: readonly IpPrefix[]; readonly hosts: readonly HostRange[] },
): Result<NetworkIpam> {
  const cluster = tx.cluster();
  const prefixLength = cluster?.subnetPrefixLength ?? 24;
  for (const poolText of cluster?.addressPools ?? []) {
    const pool = requirePrefix(poolText);
    // A route to all of the pool and more does not say which part of it is in use.
    const hosts = taken.hosts
      .map(({ subnet }) => subnet)
      .filter((subnet) => subnet.prefixLength > pool.prefixLength || !holds(subnet, pool.first));
    const subnet = firstFree(pool, prefixLength, [...taken.used, ...hosts], isIngress ? 0 : 1);
    if (subnet !== undefined) {
      return ok([{ subnet: formatPrefix(subnet), gateway: firstAddressOf(subnet) }]);
    }
  }
  return fail(
    'resource_exhausted',
    'could not find an available, non-overlapping IPv4 address pool among the defaults to assign to the network',
  );
}

/** By default a network's gateway. */
function firstAddressOf({ family, first }: IpPrefix): string {
  return formatIp({ family, value: first + 1n });
}

const holds = (prefix: IpPrefix, value: bigint): boolean =>
  containsIp(prefix, { family: prefix.family, value });

/** The first subnet of a pool, from number `first` on, that overlaps none in use. Jumps over what it meets. */
function firstFree(
  pool: IpPrefix,
  prefixLength: number,
  used: readonly IpPrefix[],
  first: number,
): IpPrefix | undefined {
  const size = 1n << BigInt(32 - prefixLength);
  const end = lastOf(pool) + 1n;
  let next = pool.first + BigInt(first) * size;
  if (next + size > end) {
    next = pool.first;
  }
  while (next + size <= end) {
    const candidate = { family: pool.family, first: next, prefixLength };
    const obstacle = used.find((other) => overlapsPrefix(other, candidate));
    if (obstacle === undefined) {
      return candidate;
    }
    const behind = lastOf(obstacle) + 1n;
    next = behind > next + size ? ((behind + size - 1n) / size) * size : next + size;
  }
  return undefined;
}

/**
 * Checks what a user asks of IPAM.
 * @throws SwarmError `invalid_argument` in Swarm's words, `unimplemented` for IPv6.
 */
export function assertValidIpam(spec: NetworkSpec): void {
  if (spec.ipv6 === true) {
    throw new SwarmError('unimplemented', 'IPv6 networks are not supported yet; remove enable_ipv6');
  }
  const driver = spec.ipam?.driver;
  if (driver !== undefined && driver !== '' && driver !== 'default') {
    throw new SwarmError('invalid_argument', 'invalid IPAM specified');
  }
  for (const config of spec.ipam?.configs ?? []) {
    assertValidConfig(config);
  }
}

function assertValidConfig(config: IpamConfig): void {
  const refuse = (what: string): never => {
    throw new SwarmError('invalid_argument', `ipam configuration: ${what}`);
  };
  const text = config.subnet ?? '';
  const subnet = parsePrefix(text) ?? refuse(`invalid subnet ${text}`);
  if (subnet.family === 6) {
    throw new SwarmError('unimplemented', `IPv6 networks are not supported yet; remove the subnet ${text}`);
  }
  if (subnet.prefixLength > 29) {
    refuse(`subnet ${text} is too small; use /29 or larger`);
  }
  if (config.range !== undefined && config.range !== '') {
    const range = parsePrefix(config.range) ?? refuse(`invalid range ${config.range}`);
    if (!containsIp(subnet, { family: range.family, value: range.first })) {
      refuse(`subnet ${text} does not contain range ${config.range}`);
    }
  }
  if (config.gateway !== undefined && config.gateway !== '') {
    const gateway = parseIp(config.gateway) ?? refuse(`invalid gateway ${config.gateway}`);
    if (!containsIp(subnet, gateway)) {
      refuse(`subnet ${text} does not contain gateway ${config.gateway}`);
    }
  }
  const strange = Object.entries(config.auxAddresses ?? {}).find(([, address]) => {
    const reserved = parseIp(address);
    return reserved === undefined || !containsIp(subnet, reserved);
  });
  if (strange !== undefined) {
    refuse(`subnet ${text} does not contain auxiliary address ${strange.join('=')}`);
  }
}

/**
 * Chooses addresses. Which are in use is read from the store each time; what is kept here is only where to look next,
 * so that an address that was given back rests as long as possible before another task gets it.
 */
export class AddressPicker {
  readonly #cursors = new Map<string, bigint>();

  /** A free address of the network in CIDR form, e.g. `10.0.1.7/24`. */
  choose(tx: ReadTx, network: Network): Result<string> {
    for (const pool of network.ipam ?? []) {
      const address = this.#next(tx, network, pool);
      if (address !== undefined) {
        return ok(`${address}/${pool.subnet.split('/')[1] ?? ''}`);
      }
    }
    return fail('resource_exhausted', `could not find an available IP on network ${network.spec.name}`, {
      details: { network: network.spec.name, networkId: network.id },
    });
  }

  #next(tx: ReadTx, network: Network, pool: NetworkIpam[number]): string | undefined {
    const { id: networkId, spec } = network;
    const reserved = (spec.ipam?.configs ?? []).flatMap(({ auxAddresses = {} }) =>
      Object.values(auxAddresses),
    );
    const subnet = requirePrefix(pool.subnet);
    const range = pool.range === undefined ? subnet : requirePrefix(pool.range);
    // Neither the network's own address nor the one of everybody.
    const first = subnet.first + 1n > range.first ? subnet.first + 1n : range.first;
    const last = lastOf(subnet) - 1n < lastOf(range) ? lastOf(subnet) - 1n : lastOf(range);
    const count = last - first + 1n;
    const key = `${networkId}/${pool.subnet}`;
    const start = this.#cursors.get(key) ?? first;
    for (let step = 0n; step < count; step += 1n) {
      const value = first + ((start - first + step) % count);
      const address = formatIp({ family: subnet.family, value });
      const isFree = address !== pool.gateway && !reserved.includes(address);
      if (isFree && tx.ownerOfAddress(networkId, address) === undefined) {
        this.#cursors.set(key, value + 1n > last ? first : value + 1n);
        return address;
      }
    }
    return undefined;
  }
}
