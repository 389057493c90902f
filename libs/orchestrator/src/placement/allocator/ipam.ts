import {
  SwarmError,
  containsIp,
  fail,
  formatIp,
  formatPrefix,
  lastOf,
  memoizeByObject,
  ok,
  overlapsPrefix,
  parseIp,
  parsePrefix,
  requirePrefix,
  type IpPrefix,
  type Result,
} from '@skep/kernel';
import type { IpamConfig, Network, NetworkSpec } from '@skep/model';
import { DEFAULT_SUBNET_PREFIX_LENGTH } from '@skep/model/defaults';
import { isIpv6Pool } from '@skep/model/dual-stack';
import { describeRange, type HostRange } from '@skep/model/host-ranges';
import { projectOf, type ReadTx } from '@skep/store';

import { freeSubnet } from './free-subnet.ts';
import { hostRanges, localSubnets } from './host-ranges.ts';
import { assertValidIpv6, freeIpv6Subnet, ipv6PoolFor } from './ipv6-pool.ts';

/** The allocated subnets of a network, each with its gateway and range. */
export type NetworkIpam = NonNullable<Network['ipam']>;

/** Limits an added subnet to 256 times the cluster's subnet size. */
const DOUBLINGS_MAX = 8;

/** The least recently used cursor is dropped, because its network may be gone. Its search then starts at the first address. */
const CURSORS_MAX = 10_000;

/** Whether a network spans the cluster. Other networks (`host`, `bridge`) are local to each node. */
export function isOverlay(spec: NetworkSpec): boolean {
  return spec.driver === undefined || spec.driver === 'overlay';
}

/** Returns the configured or allocated subnets of all other networks. */
function usedSubnets(tx: ReadTx, exceptId?: string): IpPrefix[] {
  return tx.list('network').flatMap((network) => (network.id === exceptId ? [] : subnetsOf(network)));
}

const subnetsOf = memoizeByObject(({ ipam, spec }: Network): readonly IpPrefix[] =>
  (ipam ?? (spec.ipam?.configs ?? []).filter(hasSubnet)).map(({ subnet }) => requirePrefix(subnet)),
);

/** Names the owner of an overlapping subnet. The networks of other projects are not visible to the caller. */
function describeOwner(tx: ReadTx, { id, spec }: Pick<Network, 'id' | 'spec'>, subnet: IpPrefix): string {
  const text = formatPrefix(subnet);
  const owner = tx
    .list('network')
    .find((other) => other.id !== id && subnetsOf(other).some((each) => formatPrefix(each) === text));
  if (owner === undefined) {
    return `${text} of the same network`;
  }
  return owner.spec.ingress === true || projectOf(tx, owner.spec.name) === projectOf(tx, spec.name)
    ? `${text} of network ${owner.spec.name}`
    : 'a network of another project';
}

function hasSubnet(config: IpamConfig): config is IpamConfig & { subnet: string } {
  return config.subnet !== undefined && config.subnet !== '';
}

/**
 * Chooses a network's subnets: those in its spec, or the first free one in the cluster's address pools. A subnet must
 * not overlap `hosts`, which would become unreachable from the network.
 * The IPv6 subnet of a dual-stack network comes last.
 */
export function chooseSubnets(
  tx: ReadTx,
  network: Pick<Network, 'id' | 'spec'>,
  hosts: readonly HostRange[] = hostRanges(tx),
): Result<NetworkIpam> {
  const used = usedSubnets(tx, network.id);
  const configs = (network.spec.ipam?.configs ?? []).filter(hasSubnet);
  const requested = checkRequested(configs, used, hosts, (subnet) => describeOwner(tx, network, subnet));
  if (!requested.ok) {
    return requested;
  }
  const explicit = requested.value.filter((pool) => !isIpv6Pool(pool));
  const ipv4 =
    explicit.length > 0 ? ok(explicit) : chooseFromPools(tx, network.spec.ingress === true, { used, hosts });
  if (!ipv4.ok || network.spec.ipv6 !== true) {
    return ipv4;
  }
  const config = configs.find(isIpv6Pool);
  const subnet =
    config === undefined
      ? freeIpv6Subnet(tx.cluster()?.id ?? '', [...used, ...hosts.map((host) => host.subnet)])
      : ok(config.subnet);
  const ipv6 = subnet.ok ? ipv6PoolFor(ipv4.value, { ...config, subnet: subnet.value }) : subnet;
  return ipv6.ok ? ok([...ipv4.value, ipv6.value]) : ipv6;
}

/** Returns the pools of the requested subnets if they overlap nothing, and adds the subnets to `used`. */
function checkRequested(
  configs: readonly (IpamConfig & { subnet: string })[],
  used: IpPrefix[],
  hosts: readonly HostRange[],
  ownerOf: (subnet: IpPrefix) => string,
): Result<NetworkIpam> {
  const ipam: NetworkIpam = [];
  for (const config of configs) {
    const subnet = requirePrefix(config.subnet);
    const taken = used.find((other) => overlapsPrefix(other, subnet));
    if (taken !== undefined) {
      // Docker clients match the first part.
      const message = `Pool overlaps with other one on this address space: ${config.subnet} overlaps ${ownerOf(taken)}; choose another subnet`;
      return fail('failed_precondition', message, {
        details: { subnet: config.subnet },
      });
    }
    const conflict = hosts.find((host) => overlapsPrefix(host.subnet, subnet));
    if (conflict !== undefined) {
      return fail(
        'failed_precondition',
        `subnet ${config.subnet} overlaps ${describeRange(conflict)}, which containers could then not reach; choose another subnet`,
        { details: { subnet: config.subnet } },
      );
    }
    used.push(subnet);
    const gateway = config.gateway || firstAddressOf(subnet);
    ipam.push({
      subnet: formatPrefix(subnet),
      gateway,
      ...(config.range === undefined || config.range === '' ? {} : { range: config.range }),
    });
  }
  return ok(ipam);
}

/** Chooses another subnet for an ingress network that has `count`. It doubles the network if the pools have space for that. */
export function chooseExtraSubnet(tx: ReadTx, count: number): Result<NetworkIpam> {
  const doublings = Math.min(Math.max(0, count - 1), DOUBLINGS_MAX);
  return chooseFromPools(tx, true, { used: usedSubnets(tx), hosts: hostRanges(tx) }, doublings);
}

function chooseFromPools(
  tx: ReadTx,
  isIngress: boolean,
  taken: { readonly used: readonly IpPrefix[]; readonly hosts: readonly HostRange[] },
  doublings = 0,
): Result<NetworkIpam> {
  const { addressPools: pools = [], subnetPrefixLength = DEFAULT_SUBNET_PREFIX_LENGTH } = tx.cluster() ?? {};
  const prefixLengths = Array.from(
    { length: doublings + 1 },
    (_, step) => subnetPrefixLength - doublings + step,
  );
  const subnet = freeSubnet({
    pools,
    prefixLengths,
    isIngress,
    ...taken,
    used: [...taken.used, ...localSubnets(tx)],
  });
  return subnet === undefined
    ? fail(
        'resource_exhausted',
        'could not find an available, non-overlapping IPv4 address pool among the defaults to assign to the network; ' +
          'remove unused networks, or set larger pools with "swarm update --default-addr-pool"',
      )
    : ok([{ subnet: formatPrefix(subnet), gateway: firstAddressOf(subnet) }]);
}

/** Returns the default gateway of a subnet. */
function firstAddressOf({ family, first }: IpPrefix): string {
  return formatIp({ family, value: first + 1n });
}

/**
 * Validates the IPAM options of a network.
 * @throws SwarmError `invalid_argument` with Swarm's message.
 */
export function assertValidIpam(spec: NetworkSpec): void {
  const driver = spec.ipam?.driver;
  if (driver !== undefined && driver !== '' && driver !== 'default') {
    throw new SwarmError('invalid_argument', 'invalid IPAM specified');
  }
  for (const config of spec.ipam?.configs ?? []) {
    assertValidConfig(config);
  }
  assertValidIpv6(spec);
}

function assertValidConfig(config: IpamConfig): void {
  const reject = (problem: string): never => {
    throw new SwarmError('invalid_argument', `ipam configuration: ${problem}`);
  };
  const text = config.subnet ?? '';
  const subnet = parsePrefix(text) ?? reject(`invalid subnet ${text}`);
  if (subnet.family === 4 && subnet.prefixLength > 29) {
    reject(`subnet ${text} is too small; use /29 or larger`);
  }
  if (config.range !== undefined && config.range !== '') {
    const range = parsePrefix(config.range) ?? reject(`invalid range ${config.range}`);
    if (!containsIp(subnet, { family: range.family, value: range.first })) {
      reject(`subnet ${text} does not contain range ${config.range}`);
    }
  }
  if (config.gateway !== undefined && config.gateway !== '') {
    const gateway = parseIp(config.gateway) ?? reject(`invalid gateway ${config.gateway}`);
    if (!containsIp(subnet, gateway)) {
      reject(`subnet ${text} does not contain gateway ${config.gateway}`);
    }
  }
  const invalidAux = Object.entries(config.auxAddresses ?? {}).find(([, address]) => {
    const reserved = parseIp(address);
    return reserved === undefined || !containsIp(subnet, reserved);
  });
  if (invalidAux !== undefined) {
    reject(`subnet ${text} does not contain auxiliary address ${invalidAux.join('=')}`);
  }
}

/**
 * Next-fit IP address allocator. The store records which addresses are in use. This class holds only a cursor per
 * subnet, so that a released address is reused as late as possible.
 */
export class AddressAllocator {
  readonly #cursors = new Map<string, bigint>();
  /** The search resumes in this subnet, so that it does not scan the full ones for every task. */
  #ingressSubnet: string | undefined;

  /** Returns a free IPv4 address of the network in CIDR notation, such as `10.0.1.7/24`. */
  choose(tx: ReadTx, network: Network): Result<string> {
    const pools = network.ipam ?? [];
    const start = Math.max(
      0,
      pools.findIndex(({ subnet }) => subnet === this.#ingressSubnet),
    );
    for (const pool of [...pools.slice(start), ...pools.slice(0, start)]) {
      const address = isIpv6Pool(pool) ? undefined : this.#next(tx, network, pool);
      if (address !== undefined) {
        if (network.spec.ingress === true) {
          this.#ingressSubnet = pool.subnet;
        }
        return ok(`${address}/${pool.subnet.split('/')[1] ?? ''}`);
      }
    }
    return fail('resource_exhausted', `could not find an available IP on network ${network.spec.name}`, {
      details: { network: network.spec.name, networkId: network.id },
    });
  }

  #setCursor(key: string, value: bigint): void {
    this.#cursors.delete(key);
    this.#cursors.set(key, value);
    if (this.#cursors.size > CURSORS_MAX) {
      this.#cursors.delete(this.#cursors.keys().next().value ?? '');
    }
  }

  #next(tx: ReadTx, network: Network, pool: NetworkIpam[number]): string | undefined {
    const { id: networkId, spec } = network;
    const reserved = (spec.ipam?.configs ?? []).flatMap(({ auxAddresses = {} }) =>
      Object.values(auxAddresses),
    );
    const subnet = requirePrefix(pool.subnet);
    const range = pool.range === undefined ? subnet : requirePrefix(pool.range);
    // Exclude the network and broadcast addresses.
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
        this.#setCursor(key, value + 1n > last ? first : value + 1n);
        return address;
      }
    }
    return undefined;
  }
}
