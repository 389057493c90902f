import {
  SwarmError,
  containsIp,
  defined,
  formatIp,
  parseIp,
  parsePrefix,
  requireIp,
  requirePrefix,
} from '@skep/kernel';
import { BRIDGE_OPTION, isEncryptedNetwork } from '@skep/model';
import type { WireNetwork } from '@skep/wire';

import { parseLink } from '../engine/api/link-text.ts';
import type {
  AttachedInterface,
  HostsEntry,
  NetworkAttachment,
  NetworkRequest,
  PortPublication,
  PreparedNetwork,
  TransportProtocol,
} from '../engine/api/network-provider.ts';
import { chooseAddress } from './address/pools.ts';
import type { AddressPool } from './address/pools.ts';
import { chooseGateway } from './attach.ts';
import { findByReference } from './local-networks.ts';
import { overlayMtu } from './plan.ts';
import { containerMac, endpointIdOf } from './state/naming.ts';
import type { LocalAttachment, LocalContainer, LocalNetwork } from './state/state.ts';

/** A network a container can join on this host. */
export type JoinableNetwork =
  | { readonly kind: 'local'; readonly id: string; readonly name: string; readonly network: LocalNetwork }
  | { readonly kind: 'overlay'; readonly id: string; readonly name: string; readonly network: WireNetwork };

const LINK_LOCAL = requirePrefix('169.254.0.0/16');

/** Label by which the worker names the task of a container (Docker's). */
export const TASK_ID_LABEL = 'com.docker.swarm.task.id';

/** Everything a container can join: local networks and those of the cluster. */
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
 * Finds the network an attachment names; `default` is Docker's other word for `bridge`.
 * A cluster network that is not known yet is a temporary condition: the managers may be about to tell of it.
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

/** The pool an address of this network is from; the first one when `address` is absent. */
export function subnetFor(network: JoinableNetwork, address: string | undefined): AddressPool {
  if (network.kind === 'local') {
    return network.network;
  }
  const wanted = address === undefined ? undefined : requireIp(address, 'address', 4);
  const { subnets } = network.network;
  const match = subnets.find(({ subnet }) => {
    const prefix = parsePrefix(subnet);
    return wanted !== undefined && prefix !== undefined && containsIp(prefix, wanted);
  });
  const chosen = match ?? (address === undefined ? subnets[0] : undefined);
  if (chosen === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `address ${address ?? '(none)'} is in no subnet of network ${network.name}`,
    );
  }
  return chosen;
}

/** MTU of a container's interface on this network. */
export function interfaceMtu(network: JoinableNetwork, underlayMtu: number): number {
  return network.kind === 'local'
    ? (network.network.mtu ?? underlayMtu)
    : overlayMtu(network.network, underlayMtu);
}

export interface AttachmentInput {
  readonly containerId: string;
  readonly interfaceName: string;
  readonly wanted: NetworkAttachment;
  readonly network: JoinableNetwork;
  /** Plain addresses of both families in use on this network. */
  readonly taken: ReadonlySet<string>;
}

/** Plans one interface: its address, hardware address and endpoint. */
export function planAttachment(input: AttachmentInput): LocalAttachment {
  const { network, wanted, containerId } = input;
  const pool = subnetFor(network, wanted.ipv4Address);
  if (network.kind === 'overlay' && wanted.ipv4Address === undefined) {
    throw new SwarmError(
      'unimplemented',
      `network ${network.name} is a cluster network, and the managers have given no address on it; ` +
        'only containers of a host that is in the swarm can join it',
    );
  }
  if (network.kind === 'overlay' && isEncryptedNetwork(network.network.driverOpts)) {
    throw new SwarmError(
      'unimplemented',
      `network ${network.name}: encrypted overlay networks are not supported`,
    );
  }
  const address = chooseAddress({
    networkName: network.name,
    pool,
    taken: input.taken,
    wanted: wanted.ipv4Address,
  });
  const ipv6 = ipv6AddressOf(input);
  return defined({
    containerId,
    networkId: network.id,
    endpointId: endpointIdOf(containerId, network.id),
    interfaceName: input.interfaceName,
    macAddress: checkedMac(wanted.macAddress) ?? containerMac(address),
    address,
    prefixLength: Number(pool.subnet.split('/')[1]),
    ipv6,
    ...linkLocalOf(network, wanted),
    aliases: wanted.aliases ?? [],
    ...linksOf(wanted),
  });
}

function linkLocalOf(
  { name }: JoinableNetwork,
  { linkLocalAddresses = [] }: NetworkAttachment,
): Pick<LocalAttachment, 'linkLocalAddresses'> {
  const strange = linkLocalAddresses.find((address) => !containsIp(LINK_LOCAL, requireIp(address)));
  if (strange !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      `network ${name}: ${strange} is no link-local address; use one of 169.254.0.0/16`,
    );
  }
  return linkLocalAddresses.length === 0 ? {} : { linkLocalAddresses };
}

/** The links of an attachment as the DNS looks them up. */
export function linksOf({ links }: Pick<NetworkAttachment, 'links'>): Pick<LocalAttachment, 'links'> {
  return links === undefined || links.length === 0 ? {} : { links: links.map(parseLink) };
}

function ipv6AddressOf({ network, wanted, taken }: AttachmentInput): LocalAttachment['ipv6'] {
  const pool = network.kind === 'local' ? network.network.ipv6 : undefined;
  if (pool === undefined) {
    if (wanted.ipv6Address !== undefined) {
      throw new SwarmError(
        'invalid_argument',
        `network ${network.name} has no IPv6 subnet for the address ${wanted.ipv6Address}; ` +
          'leave the address out, or use a network that was created with --ipv6',
      );
    }
    return undefined;
  }
  const address = chooseAddress({ networkName: network.name, pool, taken, wanted: wanted.ipv6Address });
  return { address, prefixLength: Number(pool.subnet.split('/')[1]) };
}

/** The gateway of a network's IPv6 addresses; undefined when it has none. */
export function ipv6GatewayOf(network: JoinableNetwork): string | undefined {
  return network.kind === 'local' ? network.network.ipv6?.gateway : undefined;
}

/** Lowest `ethN` that is free. */
export function freeInterfaceName(attachments: readonly LocalAttachment[]): string {
  const used = new Set(attachments.map((attachment) => attachment.interfaceName));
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
  wanted: readonly NetworkAttachment[],
): string | undefined {
  const byId = new Map(networks.map((network) => [network.id, network]));
  return chooseGateway(
    attachments.flatMap((attachment) => {
      const network = byId.get(attachment.networkId);
      const request = wanted.find((item) => item.network === network?.id || item.network === network?.name);
      return network === undefined
        ? []
        : [
            {
              networkId: network.id,
              isIngress: network.kind === 'overlay' && network.network.isIngress,
              isInternal: network.network.isInternal,
              isBridge: network.kind === 'local',
              priority: request?.gatewayPriority ?? 0,
            },
          ];
    }),
  );
}

/** What `-p` and `-P` ask for, in one list: `-P` adds the exposed ports that are not published anyway. */
export function wantedPublications(request: NetworkRequest): PortPublication[] {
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
  // Earlier versions stored the option without validation.
  return address === '0.0.0.0' || parseIp(address) === undefined ? '' : address;
}

/**
 * The addresses of the host that a publication is for: its own, else `defaultAddress`, else all of the container's families.
 * @throws SwarmError `invalid_argument` for an IPv6 address when the container has none.
 */
export function hostAddressesOf(
  publication: PortPublication,
  hasIpv6: boolean,
  defaultAddress = '',
): readonly string[] {
  const hostAddress = publication.hostAddress || defaultAddress;
  const wanted = parseIp(hostAddress);
  if (hostAddress === '') {
    return hasIpv6 ? ['0.0.0.0', '::'] : ['0.0.0.0'];
  }
  if (wanted?.family === 6 && !hasIpv6) {
    throw new SwarmError(
      'invalid_argument',
      `port publication: ${hostAddress} is an IPv6 address, and the container has none to lead to; ` +
        'put it on a network that was created with --ipv6',
    );
  }
  return [wanted === undefined ? hostAddress : formatIp(wanted)];
}

/** What the engine is told of a container's network. */
export function preparedNetwork(input: {
  readonly container: LocalContainer;
  readonly networks: readonly JoinableNetwork[];
  readonly gatewayNetworkId: string | undefined;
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
        driver: network.kind === 'local' ? 'bridge' : 'overlay',
        endpointId: attachment.endpointId,
        interfaceName: attachment.interfaceName,
        macAddress: attachment.macAddress,
        ipv4Address: `${attachment.address}/${String(attachment.prefixLength)}`,
        ...(network.network.isInternal ? {} : { gateway: subnetFor(network, attachment.address).gateway }),
        ...ipv6Interface(attachment, network),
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
      [address, ...(ipv6 === undefined ? [] : [ipv6.address])].map((one) => ({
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

function ipv6Interface(
  { ipv6 }: LocalAttachment,
  network: JoinableNetwork,
): Pick<AttachedInterface, 'ipv6Address' | 'ipv6Gateway'> {
  const gateway = network.network.isInternal ? undefined : ipv6GatewayOf(network);
  return defined({
    ipv6Address: ipv6 === undefined ? undefined : `${ipv6.address}/${String(ipv6.prefixLength)}`,
    ...(ipv6 === undefined || gateway === undefined ? {} : { ipv6Gateway: gateway }),
  });
}

function checkedMac(text: string | undefined): string | undefined {
  if (text === undefined || text === '') {
    return undefined;
  }
  if (!/^([0-9a-fA-F]{2}:){5}[0-9a-fA-F]{2}$/.test(text)) {
    throw new SwarmError(
      'invalid_argument',
      `mac address ${text} is not valid; write it like 02:42:ac:11:00:02`,
    );
  }
  return text.toLowerCase();
}
