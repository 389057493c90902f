import { containsIp, isLoopbackHost, parseIp, requirePrefix } from '@skep/kernel';
import { DEFAULT_PROJECT } from '@skep/model';

import type { NetworkRequest } from '../../engine/api/network-provider.ts';
import { SERVICE_ID_LABEL } from '../../engine/api/task-label.ts';
import { areReachableByContainers } from '../dns/resolv-conf.ts';
import type { HostNetwork } from '../host/host-network.ts';
import { isLocalAddress } from '../kernel/local-address.ts';
import { hasNoDestinations, inboundOnlyInterface } from '../state/egress.ts';
import { overlayPools } from '../state/ipv6-overlays.ts';
import { projectOfContainer } from '../state/isolation.ts';
import { poolsOf, type ClusterTopology, type LocalAttachment, type LocalContainer } from '../state/state.ts';
import { findNetwork, gatewayFor, isMacvlan, type JoinableNetwork } from './container-plan.ts';
import type { GatewayNetworks } from './container-state.ts';

/** Whether a resolver is on an overlay network of the container. The host itself is on none. */
export function isOnOverlay(
  server: string,
  attachments: readonly LocalAttachment[],
  networks: ClusterTopology['networks'],
): boolean {
  const address = parseIp(server);
  const joined = new Set(attachments.map(({ networkId }) => networkId));
  return (
    address !== undefined &&
    networks.some(
      (network) =>
        joined.has(network.id) &&
        overlayPools(network).some(({ subnet }) => containsIp(requirePrefix(subnet), address)),
    )
  );
}

/**
 * Whether the queries to a resolver that a container has chosen must pass the container's rules. Sent from the host, they
 * could reach another project, or an address that its policy denies.
 */
export function isSubjectToPolicy(
  server: string,
  container: LocalContainer | undefined,
  { cluster, localNetworks }: Pick<HostNetwork, 'cluster' | 'localNetworks'>,
): boolean {
  if (cluster?.isolation === undefined || container?.taskId === undefined) {
    return false;
  }
  const { projects, policies, nodeAddresses } = cluster.isolation;
  const address = parseIp(server);
  const bridges = [...localNetworks.values()].flatMap((network) => poolsOf(network));
  const nodes = [
    ...cluster.peers.flatMap(({ addr, otherAddrs = [] }) => [addr, ...otherAddrs]),
    ...Object.values(nodeAddresses).flat(),
  ];
  return (
    projectOfContainer(container, projects) !== DEFAULT_PROJECT ||
    policies.some(({ serviceId, allowTo }) => serviceId === container.serviceId && allowTo !== undefined) ||
    address === undefined ||
    // An IPv4 address in IPv6 notation.
    address.value >> 32n === 0xffffn ||
    isLoopbackHost(server) ||
    isLocalAddress(server) ||
    nodes.some((node) => parseIp(node)?.value === address.value) ||
    [...cluster.networks.flatMap(overlayPools), ...bridges].some(({ subnet }) =>
      containsIp(requirePrefix(subnet), address),
    )
  );
}

/** Whether a container reaches a resolver through a macvlan interface: on its subnet, or by its default route. */
export function isBehindMacvlan(
  server: string,
  joined: readonly JoinableNetwork[],
  gateways: GatewayNetworks,
): boolean {
  const address = parseIp(server);
  if (address === undefined || server.startsWith('127.') || server === '::1') {
    return false;
  }
  const route =
    joined.find((network) => gatewayFor(network, server) !== undefined) ??
    joined.find(({ id }) => id === gateways[`ipv${address.family}`]);
  return route !== undefined && isMacvlan(route);
}

/** The resolvers in a container's configuration, and those of the host. */
export interface NamedResolvers {
  readonly own?: readonly string[] | undefined;
  readonly host: readonly string[];
}

/**
 * Whether a container needs the embedded DNS server: it is on a user-defined network or cannot reach the host's
 * resolvers.
 */
export function needsEmbeddedDns(
  attachments: readonly LocalAttachment[],
  networks: readonly JoinableNetwork[],
  { own = [], host }: NamedResolvers,
): boolean {
  const isNamed = attachments.some((attachment) => {
    const network = findNetwork(networks, attachment.networkId);
    return network.kind === 'overlay' || !network.network.isDefault;
  });
  return isNamed || (own.length === 0 && !areReachableByContainers(host));
}

/**
 * Whether a container's query for an outside name may leave its networks. The name itself can carry data. A task with
 * `allow-to: none` may still call the cluster's domains, so `isDomain` tests whether the name is one.
 */
export function mayResolveOutside(
  container: LocalContainer | undefined,
  cluster: ClusterTopology | undefined,
  isDomain: () => boolean,
): boolean {
  return (
    container?.egress === undefined ||
    (inboundOnlyInterface(container, (id) => cluster?.networks.find((each) => each.id === id)) ===
      undefined &&
      (!hasNoDestinations(container, cluster) || isDomain()))
  );
}

/** Whether a task cannot reach the host's resolvers itself, and so resolves the cluster's domains by the embedded server. */
export function needsQueryFilter(
  { labels }: NetworkRequest,
  host: Pick<HostNetwork, 'cluster' | 'egressOf'>,
): boolean {
  const serviceId = labels[SERVICE_ID_LABEL];
  const egress = host.egressOf({ serviceId });
  return egress !== undefined && hasNoDestinations({ serviceId, egress }, host.cluster);
}
