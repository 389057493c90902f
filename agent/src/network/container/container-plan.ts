import {
  SwarmError,
  containsIp,
  defined,
  formatIp,
  isSwarmError,
  parseIp,
  requireIp,
  requirePrefix,
  type IpFamily,
} from '@skep/kernel';
import { parseEndpointOptions, BRIDGE_OPTION } from '@skep/model';
import { dualStackOf } from '@skep/model/dual-stack';
import type { WireNetwork } from '@skep/wire';

import { parseLink } from '../../engine/api/link.ts';
import type {
  AttachedInterface,
  HostsEntry,
  NetworkAttachment,
  NetworkRequest,
  PortPublication,
  PreparedNetwork,
  TransportProtocol,
} from '../../engine/api/network-provider.ts';
import { familyOf } from '../address/ipam-checks.ts';
import { chooseAddress } from '../address/pools.ts';
import type { AddressPool } from '../address/pools.ts';
import { findByReference } from '../host/network-views.ts';
import { overlayMtu } from '../plan/plan.ts';
import { overlayPools } from '../state/ipv6-overlays.ts';
import { containerMac, endpointIdOf } from '../state/naming.ts';
import { poolsOf, type LocalAttachment, type LocalContainer, type LocalNetwork } from '../state/state.ts';
import { chooseGateway } from './interface-setup.ts';

/** A network a container can join on this host. */
export type JoinableNetwork =
  | { readonly kind: 'local'; readonly id: string; readonly name: string; readonly network: LocalNetwork }
  | { readonly kind: 'overlay'; readonly id: string; readonly name: string; readonly network: WireNetwork };

const LINK_LOCAL = requirePrefix('169.254.0.0/16');

/** Returns the local and overlay networks in one list. */
export function joinableNetworks(
  local: Iterable<LocalNetwork>,
  cluster: readonly WireNetwork[],
): JoinableNetwork[] {
  return [
    ...[...local].map((network) => ({ kind: 'local', id: network.id, name: network.name, network }) as const),
    ...cluster.map((network) => ({ kind: 'overlay', id: network.id, name: network.name, network }) as const),
  ];
}

/**
 * Finds the network that an attachment names. `default` is Docker's alias for `bridge`. An unknown network is a
 * temporary error, because the managers may be about to send it.
 */
export function findNetwork(networks: readonly JoinableNetwork[], reference: string): JoinableNetwork {
  try {
    return findByReference(networks, reference === 'default' ? 'bridge' : reference);
  } catch (error) {
    throw error instanceof SwarmError && error.code === 'not_found'
      ? new SwarmError('not_found', `network ${reference} not found`, { temporary: true, cause: error })
      : error;
  }
}

function poolsOfFamily({ kind, network }: JoinableNetwork, family: IpFamily): readonly AddressPool[] {
  if (kind === 'local') {
    return poolsOf(network, family);
  }
  return overlayPools(network).filter((pool) => familyOf(pool) === family);
}

function poolFor(network: JoinableNetwork, address: string): AddressPool | undefined {
  const ip = requireIp(address, 'address');
  return poolsOfFamily(network, ip.family).find(({ subnet }) => containsIp(requirePrefix(subnet), ip));
}

/** Returns the gateway of the subnet that contains an address of either family. */
export function gatewayFor(network: JoinableNetwork, address: string | undefined): string | undefined {
  return address === undefined ? undefined : poolFor(network, address)?.gateway;
}

export function isMacvlan({ kind, network }: JoinableNetwork): boolean {
  return kind === 'local' && network.macvlan !== undefined;
}

/** Whether the network provides no default route. */
function isInternal({ kind, network }: JoinableNetwork): boolean {
  return (
    network.isInternal ||
    (kind === 'local' && network.macvlan !== undefined && network.macvlan.parent === undefined)
  );
}

export function interfaceMtu(network: JoinableNetwork, underlayMtu: number): number {
  return network.kind === 'local'
    ? (network.network.mtu ?? underlayMtu)
    : overlayMtu(network.network, underlayMtu);
}

export interface AttachmentInput {
  readonly containerId: string;
  readonly interfaceName: string;
  readonly request: NetworkAttachment;
  readonly network: JoinableNetwork;
  /** Addresses of both families in use on this network, without prefix length. */
  readonly taken: ReadonlySet<string>;
}

/** Plans one interface: its IP addresses, MAC address and endpoint. */
export function planAttachment(input: AttachmentInput): LocalAttachment {
  const { network, request, containerId } = input;
  if (network.kind === 'local' && network.network.configOnly !== undefined) {
    throw new SwarmError(
      'permission_denied',
      `cannot create endpoint on configuration-only network ${network.name}; create a network with --config-from`,
    );
  }
  if (network.kind === 'overlay' && request.ipv4Address === undefined) {
    throw new SwarmError(
      'unimplemented',
      `network ${network.name} is an overlay network, and the managers have not allocated an address on it; ` +
        'the host must be part of the cluster to attach containers',
    );
  }
  const ipv4 = allocateAddress(input, 4);
  const ipv6 = derivedIpv6(input, ipv4?.address) ?? allocateAddress(input, 6);
  const address = (ipv4 ?? ipv6)?.address;
  if (address === undefined) {
    throw new SwarmError(
      'failed_precondition',
      `network ${network.name} has only IPv6, which is disabled on this host; enable it`,
    );
  }
  return defined({
    containerId,
    networkId: network.id,
    endpointId: endpointIdOf(containerId, network.id),
    interfaceName: input.interfaceName,
    macAddress: inheritedMac(input) ?? checkedMac(request.macAddress) ?? containerMac(address),
    sysctls: parseEndpointOptions(request.driverOptions).sysctls,
    ...ipv4,
    ipv6,
    ...linkLocalOf(network, request),
    aliases: request.aliases ?? [],
    ...linksOf(request),
  });
}

/** On a dual-stack overlay network, the IPv4 address determines the IPv6 address. */
function derivedIpv6(
  { network: { kind, network }, request }: AttachmentInput,
  ipv4 = '',
): LocalAttachment['ipv6'] {
  const mapping = kind === 'overlay' ? dualStackOf(overlayPools(network)) : undefined;
  const address = mapping?.toIpv6(ipv4);
  if (address === undefined || network.ipv6 === undefined) {
    return undefined;
  }
  const requested = request.ipv6Address;
  if (requested !== undefined && mapping?.toIpv4(requested) !== ipv4) {
    const counterpart = mapping?.toIpv4(requested);
    throw new SwarmError(
      'invalid_argument',
      `network ${network.name}: the IPv6 address of a container is derived from its IPv4 address; ` +
        (counterpart === undefined
          ? `remove --ip6 ${requested}`
          : `use --ip ${counterpart} to get ${requested}`),
    );
  }
  return { address, prefixLength: requirePrefix(network.ipv6.subnet).prefixLength };
}

function linkLocalOf(
  { name }: JoinableNetwork,
  { linkLocalAddresses = [] }: NetworkAttachment,
): Pick<LocalAttachment, 'linkLocalAddresses'> {
  const invalid = linkLocalAddresses.find((address) => !containsIp(LINK_LOCAL, requireIp(address)));
  if (invalid !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      `network ${name}: ${invalid} is not a link-local address; use an address in 169.254.0.0/16`,
    );
  }
  return linkLocalAddresses.length === 0 ? {} : { linkLocalAddresses };
}

/** Parses the `--link` entries of an attachment for DNS lookups. */
export function linksOf({ links }: Pick<NetworkAttachment, 'links'>): Pick<LocalAttachment, 'links'> {
  return links === undefined || links.length === 0 ? {} : { links: links.map(parseLink) };
}

/** In passthru mode, a single container takes over the parent interface with its MAC address. */
function inheritedMac({ network, request, taken }: AttachmentInput): string | undefined {
  const inherited = network.kind === 'local' ? network.network.macvlan?.macAddress : undefined;
  if (
    inherited !== undefined &&
    (taken.size > 0 || (checkedMac(request.macAddress) ?? inherited) !== inherited)
  ) {
    throw new SwarmError(
      'failed_precondition',
      `network ${network.name}: macvlan_mode=passthru allows one container, with the MAC address of the parent; use another mode`,
    );
  }
  return inherited;
}

/** Returns the requested address, or the lowest free address of the first pool that has one. */
function allocateAddress(
  { network, request: attachment, taken }: AttachmentInput,
  family: IpFamily,
): LocalAttachment['ipv6'] {
  const requested = family === 4 ? attachment.ipv4Address : attachment.ipv6Address;
  if (family === 6 && requested !== undefined && isInUnusedIpv6Pool(network, requested)) {
    return undefined;
  }
  const pools =
    requested === undefined ? poolsOfFamily(network, family) : [requirePool(network, requested, family)];
  for (const pool of pools) {
    try {
      const address = chooseAddress({ networkName: network.name, pool, taken, requested });
      return { address, prefixLength: Number(pool.subnet.split('/')[1]) };
    } catch (error) {
      if (pool === pools.at(-1) || !isSwarmError(error, 'resource_exhausted')) {
        throw error;
      }
    }
  }
  return undefined;
}

/** Like Docker, accept but do not assign an address in the IPv6 subnet of a network that has IPv6 disabled. */
function isInUnusedIpv6Pool({ kind, network }: JoinableNetwork, address: string): boolean {
  const pools = kind === 'local' && network.ipv6 === undefined ? (network.requestedPools ?? []) : [];
  return pools.some(
    ({ subnet }) => subnet !== undefined && containsIp(requirePrefix(subnet), requireIp(address)),
  );
}

function requirePool(network: JoinableNetwork, address: string, family: IpFamily): AddressPool {
  const [first, ...others] = poolsOfFamily(network, family);
  if (first === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `network ${network.name} has no IPv${family} subnet for the address ${address}; ` +
        `omit the address, or use a network that was created with --ipv${family}`,
    );
  }
  requireIp(address, 'address', family);
  const pool = network.kind === 'local' && others.length === 0 ? first : poolFor(network, address);
  if (pool === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `address ${address} is not in any subnet of network ${network.name}`,
    );
  }
  return pool;
}

/** Returns the requested interface name, else the lowest `ethN` that is free and that none of `all` requests. */
export function freeInterfaceName(
  attachments: readonly LocalAttachment[],
  request?: NetworkAttachment,
  all: readonly NetworkAttachment[] = [],
): string {
  const requested = parseEndpointOptions(request?.driverOptions).interfaceName;
  const existing = attachments.map(({ interfaceName }) => interfaceName);
  if (requested !== undefined) {
    if (existing.includes(requested)) {
      throw new SwarmError(
        'invalid_argument',
        `the container already has an interface ${requested}; choose another ifname`,
      );
    }
    return requested;
  }
  const used = new Set([
    ...existing,
    ...all.map(({ driverOptions }) => parseEndpointOptions(driverOptions).interfaceName),
  ]);
  for (let index = 0; ; index += 1) {
    const name = `eth${String(index)}`;
    if (!used.has(name)) {
      return name;
    }
  }
}

/** The network that carries the container's default route; undefined when all are internal. */
export function gatewayNetworkOf(
  attachments: readonly LocalAttachment[],
  networks: readonly JoinableNetwork[],
  requested: readonly NetworkAttachment[],
): string | undefined {
  const byId = new Map(networks.map((network) => [network.id, network]));
  const joined = attachments.flatMap(({ networkId }) => byId.get(networkId) ?? []);
  if (joined.some(isMacvlan)) {
    // The choice decides the source address on the LAN. Docker breaks the tie by name, and setups rely on that.
    joined.sort((a, b) => (a.name < b.name ? -1 : 1));
  }
  return chooseGateway(
    joined.map((network) => ({
      networkId: network.id,
      isIngress: network.kind === 'overlay' && network.network.isIngress,
      isInternal: isInternal(network),
      isBridge: network.kind === 'local',
      priority:
        requested.find((item) => [network.id, network.name].includes(item.network))?.gatewayPriority ?? 0,
    })),
  );
}

/** Returns the ports that `-p` and `-P` request. `-P` adds the exposed ports that are not already published. */
export function requestedPublications(request: NetworkRequest): PortPublication[] {
  if (!request.publishAllPorts) {
    return [...request.publications];
  }
  const named = new Set(request.publications.map((port) => `${String(port.containerPort)}/${port.protocol}`));
  const exposed = request.exposedPorts.flatMap((text): PortPublication[] => {
    const match = /^(\d+)(?:\/(tcp|udp|sctp))?$/.exec(text);
    const protocol = (match?.[2] ?? 'tcp') as TransportProtocol;
    return match === null || named.has(`${String(match[1])}/${protocol}`)
      ? []
      : [{ containerPort: Number(match[1]), protocol }];
  });
  return [...request.publications, ...exposed];
}

/** The address on which a network publishes ports that name none. Empty for all addresses. */
export function defaultHostAddress(network: LocalNetwork | undefined): string {
  const address = network?.options[BRIDGE_OPTION.hostBinding] ?? '';
  // A stored option may be invalid.
  return address === '0.0.0.0' || parseIp(address) === undefined ? '' : address;
}

/**
 * Returns the host addresses of a publication: its explicit address, else `defaultAddress`, else the wildcard of each
 * of the container's families.
 * @throws SwarmError `invalid_argument` for SCTP on an IPv6 address when the container has none: there is no SCTP
 * relay.
 */
export function hostAddressesOf(
  publication: PortPublication,
  hasIpv6: boolean,
  defaultAddress = '',
): readonly string[] {
  const hostAddress = publication.hostAddress || defaultAddress;
  const parsed = parseIp(hostAddress);
  if (hostAddress === '') {
    return hasIpv6 ? ['0.0.0.0', '::'] : ['0.0.0.0'];
  }
  if (parsed?.family === 6 && !hasIpv6 && publication.protocol === 'sctp') {
    throw new SwarmError(
      'invalid_argument',
      `cannot publish port: ${hostAddress} is an IPv6 address, and SCTP cannot be proxied to an IPv4-only container; ` +
        'connect it to a network that was created with --ipv6',
    );
  }
  return [parsed === undefined ? hostAddress : formatIp(parsed)];
}

/** Builds the description of a container's network for the engine. */
export function preparedNetwork(input: {
  readonly container: LocalContainer;
  readonly networks: readonly JoinableNetwork[];
  readonly netnsPath: string;
  readonly resolvConf: string;
}): PreparedNetwork {
  const { container } = input;
  const byId = new Map(input.networks.map((network) => [network.id, network]));
  const interfaces = container.attachments.flatMap((attachment): AttachedInterface[] => {
    const network = byId.get(attachment.networkId);
    if (network === undefined) {
      return [];
    }
    const isNamed = !(network.kind === 'local' && network.network.isDefault);
    return [
      {
        networkId: network.id,
        networkName: network.name,
        driver: network.kind === 'overlay' ? 'overlay' : isMacvlan(network) ? 'macvlan' : 'bridge',
        endpointId: attachment.endpointId,
        interfaceName: attachment.interfaceName,
        macAddress: attachment.macAddress,
        ...interfaceAddresses(attachment, network),
        aliases: attachment.aliases,
        dnsNames: isNamed
          ? [
              ...new Set([
                container.name,
                ...attachment.aliases,
                container.containerId.slice(0, 12),
                container.hostname,
              ]),
            ]
          : [],
      },
    ];
  });
  return {
    netnsPath: input.netnsPath,
    hostsEntries: container.attachments.flatMap(({ address, ipv6 }): HostsEntry[] =>
      [address ?? [], ipv6?.address ?? []].flat().map((one) => ({
        address: one,
        names: [container.hostname],
      })),
    ),
    resolvConf: input.resolvConf,
    interfaces,
    ports: container.publications.map((port) => ({
      containerPort: port.containerPort,
      protocol: port.protocol,
      hostAddress: port.hostAddress,
      hostPort: port.hostPort,
    })),
  };
}

function interfaceAddresses(
  { address, prefixLength, ipv6 }: LocalAttachment,
  network: JoinableNetwork,
): Pick<AttachedInterface, 'ipv4Address' | 'gateway' | 'ipv6Address' | 'ipv6Gateway'> {
  return defined({
    ipv4Address: address === undefined ? undefined : `${address}/${String(prefixLength)}`,
    ipv6Address: ipv6 === undefined ? undefined : `${ipv6.address}/${String(ipv6.prefixLength)}`,
    gateway: isInternal(network) ? undefined : gatewayFor(network, address),
    ipv6Gateway: isInternal(network) ? undefined : gatewayFor(network, ipv6?.address),
  });
}

function checkedMac(text: string | undefined): string | undefined {
  if (text === undefined || text === '') {
    return undefined;
  }
  if (!/^([0-9a-fA-F]{2}:){5}[0-9a-fA-F]{2}$/.test(text)) {
    throw new SwarmError('invalid_argument', `invalid MAC address ${text}; use the format 02:42:ac:11:00:02`);
  }
  return text.toLowerCase();
}
