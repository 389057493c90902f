import { SwarmError, defined, formatPrefix, requirePrefix } from '@skep/kernel';
import { VXLAN_OPTION } from '@skep/model';
import type { WireNetwork } from '@skep/wire';

import type { PoolSpec } from '../address/ipam-checks.ts';
import type { AttachedContainer, NetworkDetails, ServiceView } from '../api/network-api.ts';
import { overlayPools } from '../state/ipv6-overlays.ts';
import { poolsOf, type LocalNetwork, type PredefinedIds } from '../state/state.ts';
import type { HostNetwork } from './host-network.ts';

/** Returns the networks of the host as Docker lists them, sorted by name. */
export function listViews(host: HostNetwork, predefined: PredefinedIds, scope?: 'local'): NetworkDetails[] {
  const overlays = scope === 'local' ? [] : (host.cluster?.networks ?? []);
  const views = [
    ...[...host.localNetworks.values()].map((network) => localView(host, network)),
    emptyView('host', predefined.hostId, predefined.createdAtMs),
    emptyView('null', predefined.noneId, predefined.createdAtMs),
    ...overlays.map((network): NetworkDetails => ({
      ...clusterView(network),
      containers: attachedContainers(host, network.id),
      peers: (host.cluster?.peers ?? []).map((peer) => ({ name: peer.hostname, address: peer.addr })),
    })),
  ];
  return views.sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0));
}

/** Returns the view of an overlay network, without containers and peers. */
export function clusterView(network: WireNetwork): NetworkDetails {
  return {
    id: network.id,
    name: network.name,
    createdAtMs: 0,
    scope: 'swarm',
    driver: 'overlay',
    isInternal: network.isInternal,
    isAttachable: network.isAttachable,
    isIngress: network.isIngress,
    isIpv6: network.ipv6 !== undefined,
    ipam: overlayPools(network),
    options: {
      [VXLAN_OPTION]: String(network.vni),
      ...network.driverOpts,
    },
    labels: {},
    containers: [],
    peers: [],
  };
}

/**
 * Finds a network by ID, name or unambiguous ID prefix.
 * @throws SwarmError `not_found`, or `invalid_argument` if a prefix is ambiguous.
 */
export function findByReference<T extends { readonly id: string; readonly name: string }>(
  items: readonly T[],
  reference: string,
): T {
  const exact = items.find((item) => item.id === reference) ?? items.find((item) => item.name === reference);
  if (exact !== undefined) {
    return exact;
  }
  const matches = reference === '' ? [] : items.filter((item) => item.id.startsWith(reference));
  const [only] = matches;
  if (only === undefined) {
    throw new SwarmError('not_found', `network ${reference} not found`);
  }
  if (matches.length > 1) {
    throw new SwarmError(
      'invalid_argument',
      `network ${reference} is ambiguous (${String(matches.length)} matches found on ID prefix)`,
    );
  }
  return only;
}

function localView(host: HostNetwork, network: LocalNetwork): NetworkDetails {
  const { subnet, ipv6, configOnly, configFrom, ipamOptions } = network;
  const driver = network.macvlan === undefined ? 'bridge' : 'macvlan';
  return {
    id: network.id,
    name: network.name,
    createdAtMs: network.createdAtMs,
    scope: 'local',
    driver: configOnly === undefined ? driver : 'null',
    isInternal: network.isInternal,
    isAttachable: network.isAttachable,
    isIngress: false,
    isIpv4: configOnly?.isIpv4 ?? subnet !== undefined,
    isIpv6: configOnly?.isIpv6 ?? ipv6 !== undefined,
    isConfigOnly: configOnly !== undefined,
    ipam: poolViews(network),
    ...defined<Partial<NetworkDetails>>({ configFrom, ipamOptions }),
    options: network.options,
    labels: network.labels,
    containers: attachedContainers(host, network.id),
    peers: [],
  };
}

function emptyView(driver: 'host' | 'null', id: string, createdAtMs: number): NetworkDetails {
  return {
    id,
    name: driver === 'null' ? 'none' : driver,
    createdAtMs,
    scope: 'local',
    driver,
    isInternal: false,
    isAttachable: false,
    isIngress: false,
    isIpv6: false,
    ipam: [],
    options: {},
    labels: {},
    containers: [],
    peers: [],
  };
}

function attachedContainers(host: HostNetwork, networkId: string): AttachedContainer[] {
  return [...host.containers.values()].flatMap((container) =>
    container.attachments
      .filter((attachment) => attachment.networkId === networkId)
      .map((attachment) =>
        defined({
          containerId: container.containerId,
          name: container.name,
          endpointId: attachment.endpointId,
          macAddress: attachment.macAddress,
          ipv4Address:
            attachment.address === undefined
              ? ''
              : `${attachment.address}/${String(attachment.prefixLength)}`,
          ipv6Address:
            attachment.ipv6 === undefined
              ? undefined
              : `${attachment.ipv6.address}/${String(attachment.ipv6.prefixLength)}`,
        }),
      ),
  );
}

/** Returns the allocated pools in the user's spelling, then the requested pools that are not in use. */
function poolViews(network: LocalNetwork): PoolSpec[] {
  const requested = new Map(
    network.requestedPools?.map((pool) => [formatPrefix(requirePrefix(pool.subnet ?? '')), pool]),
  );
  const pools = poolsOf(network);
  return [
    ...pools.map((pool) => ({ ...pool, ...requested.get(pool.subnet) })),
    ...[...requested].flatMap(([subnet, pool]) => (pools.some((one) => one.subnet === subnet) ? [] : [pool])),
  ];
}

/** Lists the services with serving tasks on a cluster network. Standalone containers appear under the empty name. */
export function serviceViews({ cluster, directory }: HostNetwork, networkId: string): ServiceView[] {
  if (cluster === undefined) {
    return [];
  }
  const hosts = new Map(cluster.peers.map(({ nodeId, addr }) => [nodeId, addr]));
  hosts.set(cluster.self.nodeId, cluster.self.dataPathAddr);
  const serving = directory.endpointsBy.network.get(networkId).filter(({ isServing }) => isServing);
  return [...Map.groupBy(serving, ({ serviceId }) => serviceId)].map(([id, endpoints]) => {
    const service = directory.services.get(id);
    // A node does not receive a service that is on the ingress network only for its domains.
    const nameInTask = id === '' ? '' : (endpoints[0]?.taskName.replace(/(\.[^.]*){2}$/, '') ?? '');
    return {
      name: service?.name ?? nameInTask,
      virtualIp: service?.virtualIps.find((vip) => vip.networkId === networkId)?.address,
      ports: service?.ingressPorts ?? [],
      tasks: endpoints.map(({ id: endpointId, taskName, address, nodeId }) => ({
        name: taskName,
        endpointId,
        address,
        hostAddress: hosts.get(nodeId) ?? '',
      })),
    };
  });
}
