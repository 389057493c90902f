import type { DualStack } from '@skep/model/dual-stack';
import type { WireEndpoint, WireService } from '@skep/wire';

import { dualStacksOf } from '../state/ipv6-overlays.ts';
import { startingEndpoints } from '../state/starting-endpoints.ts';
import type { ClusterNetworkState, LocalContainer, LocalNetwork } from '../state/state.ts';
import {
  buildServiceSlots,
  isStartingPeer,
  slotLabelsOf,
  type ServiceSlots,
  type SlotNodes,
} from './slot-names.ts';

export type NameTable<V> = Pick<ReadonlyMap<string, V>, 'get'>;

/** The names and addresses of all networks on this host. */
export interface NameIndex {
  readonly networks: NameTable<NetworkNames>;
  /** By the ID of a dual-stack overlay network. Its IPv6 records are derived from its IPv4 records. */
  readonly dualStacks: NameTable<DualStack>;
}

export interface NetworkNames {
  readonly id: string;
  readonly name: string;
  /** IPv4 addresses by lower-case name. An empty list means that the name exists but has no address. */
  readonly addresses: NameTable<readonly string[]>;
  /** The same for IPv6, only for containers that have an IPv6 address. */
  readonly ipv6Addresses: NameTable<readonly string[]>;
  /** Host names of tasks. They apply only when no other name on any of the client's networks matches. */
  readonly hostnames: NameTable<readonly string[]>;
  /** By the address of a starting task: the names that list the tasks of its service. It finds itself first in them. */
  readonly ownNames: NameTable<readonly string[]>;
  /** By service name and alias. Slot names apply only when not even a host name matches. */
  readonly slots: NameTable<ServiceSlots>;
  /** PTR names by address. */
  readonly reverse: NameTable<string>;
  /** By the address of a task with peer discovery: the slot names that its PTR record prefers, best first. */
  readonly reverseSlots: NameTable<readonly string[]>;
}

export interface NameSources {
  readonly localNetworks: readonly LocalNetwork[];
  readonly containers: readonly LocalContainer[];
  readonly cluster?: ClusterNetworkState;
}

interface NamesBuilder {
  readonly id: string;
  readonly name: string;
  readonly addresses: Map<string, string[]>;
  readonly ipv6Addresses: Map<string, string[]>;
  readonly hostnames: Map<string, string[]>;
  readonly ownNames: Map<string, string[]>;
  readonly slots: Map<string, ServiceSlots>;
  readonly reverse: Map<string, string>;
  readonly reverseSlots: Map<string, readonly string[]>;
}

/**
 * Builds the names of each network: containers by name, short ID and alias, including those on other hosts; services by
 * name and alias (the VIP, or the task addresses with dnsrr); `tasks.<service>`; `<slot>.<service>`; and tasks by name.
 * A service takes precedence over a container of the same name. Docker's default bridge has no names.
 */
export function buildNameIndex(sources: NameSources): NameIndex {
  const networks = new Map<string, NamesBuilder>();
  const open = (id: string, name: string): void => {
    networks.set(id, {
      id,
      name,
      addresses: new Map(),
      ipv6Addresses: new Map(),
      hostnames: new Map(),
      ownNames: new Map(),
      slots: new Map(),
      reverse: new Map(),
      reverseSlots: new Map(),
    });
  };
  for (const network of sources.localNetworks) {
    if (!network.isDefault) {
      open(network.id, network.name);
    }
  }
  for (const network of sources.cluster?.networks ?? []) {
    // The ingress network carries only published ports, so it has no service discovery.
    if (!network.isIngress) {
      open(network.id, network.name);
    }
  }
  const clusterIds = new Set(sources.cluster?.networks.map(({ id }) => id));
  addContainers(sources.containers, networks, clusterIds);
  if (sources.cluster !== undefined) {
    addRemoteContainers(sources.cluster, networks);
    addServices(sources.cluster, networks);
    addHostnames(sources.cluster, sources.containers, networks);
    addOwnNames(sources.cluster, sources.containers, networks);
  }
  return { networks, dualStacks: dualStacksOf(sources.cluster?.networks ?? []) };
}

function addContainers(
  containers: readonly LocalContainer[],
  networks: ReadonlyMap<string, NamesBuilder>,
  clusterIds: ReadonlySet<string>,
): void {
  for (const container of containers) {
    for (const attachment of container.isRunning ? container.attachments : []) {
      const network = networks.get(attachment.networkId);
      if (network === undefined) {
        continue;
      }
      const isClusterTask = container.taskId !== undefined && clusterIds.has(attachment.networkId);
      const names = [
        container.name,
        container.containerId.slice(0, 12),
        ...(isClusterTask ? [] : [container.hostname]),
        ...attachment.aliases,
      ];
      for (const name of new Set(names.map((text) => text.toLowerCase()))) {
        addAddress(network.addresses, name, attachment.address);
        if (attachment.ipv6 !== undefined) {
          addAddress(network.ipv6Addresses, name, attachment.ipv6.address);
        }
      }
      for (const address of [attachment.address ?? [], attachment.ipv6?.address ?? []].flat()) {
        network.reverse.set(address, container.name);
      }
    }
  }
}

/**
 * Adds the standalone containers of other hosts. A container on a host that is not ready gets a name only if no other
 * has it.
 */
function addRemoteContainers(
  { self, peers, endpoints }: ClusterNetworkState,
  networks: ReadonlyMap<string, NamesBuilder>,
): void {
  const ready = new Set(peers.filter(({ isReady }) => isReady).map(({ nodeId }) => nodeId));
  const attached = endpoints.filter(
    ({ serviceId, nodeId, isServing }) => serviceId === '' && nodeId !== self.nodeId && isServing,
  );
  for (const isReady of [true, false]) {
    for (const endpoint of attached.filter(({ nodeId }) => ready.has(nodeId) === isReady)) {
      const { networkId, taskName, aliases = [], address } = endpoint;
      const network = networks.get(networkId);
      if (network === undefined) {
        continue;
      }
      for (const name of new Set([taskName, ...aliases].map((text) => text.toLowerCase()))) {
        if (isReady || !network.addresses.has(name)) {
          addAddress(network.addresses, name, address);
        }
      }
      network.reverse.set(address, taskName);
    }
  }
}

/**
 * Host names of tasks resolve before the tasks are healthy, because peers may need each other to get there. Of the tasks that
 * share a name, only the best rank is listed: serving, then starting, then on a node that is not ready. Last come local
 * containers whose name the managers do not send, because the task is stopping.
 */
function addHostnames(
  { self, peers, endpoints }: ClusterNetworkState,
  containers: readonly LocalContainer[],
  networks: ReadonlyMap<string, NamesBuilder>,
): void {
  const ready = new Set([self.nodeId, ...peers.filter(({ isReady }) => isReady).map(({ nodeId }) => nodeId)]);
  const tasks = endpoints.filter(({ serviceId, aliases }) => serviceId !== '' && aliases !== undefined);
  const ranks = [
    tasks.filter(({ nodeId, isServing }) => ready.has(nodeId) && isServing),
    tasks.filter(({ nodeId, isServing }) => ready.has(nodeId) && !isServing),
    tasks.filter(({ nodeId }) => !ready.has(nodeId)),
    containers
      .filter(({ taskId, isRunning }) => taskId !== undefined && isRunning)
      .flatMap(({ hostname, attachments }) => attachments.map((one) => ({ ...one, aliases: [hostname] }))),
  ];
  const rankOf = new Map<string, number>();
  for (const [rank, members] of ranks.entries()) {
    for (const { networkId, address, aliases = [] } of members) {
      const network = networks.get(networkId);
      for (const name of aliases.map((text) => text.toLowerCase())) {
        const key = `${networkId} ${name}`;
        if (network !== undefined && (rankOf.get(key) ?? rank) === rank) {
          rankOf.set(key, rank);
          addAddress(network.hostnames, name, address);
        }
      }
    }
  }
}

/** A VIP needs no entry here, because a NAT rule sends it to the starting task. */
function addOwnNames(
  { services, endpoints }: ClusterNetworkState,
  containers: readonly LocalContainer[],
  networks: ReadonlyMap<string, NamesBuilder>,
): void {
  for (const { serviceId, networkId, address } of startingEndpoints(containers, endpoints)) {
    const service = services.find(({ id }) => id === serviceId);
    const names = service === undefined ? [] : namesOf(service, networkId);
    const own = [...(service?.mode === 'dnsrr' ? names : []), ...names.map((name) => `tasks.${name}`)];
    networks.get(networkId)?.ownNames.set(address, own);
  }
}

/** Name and aliases of a service on a network, in lower case. */
function namesOf({ name, aliases }: WireService, networkId: string): string[] {
  const others = aliases.filter((alias) => alias.networkId === networkId).flatMap((alias) => alias.names);
  return [...new Set([name, ...others].map((text) => text.toLowerCase()))];
}

function addServices(cluster: ClusterNetworkState, networks: ReadonlyMap<string, NamesBuilder>): void {
  const tasks = cluster.endpoints.filter(({ serviceId }) => serviceId !== '');
  const endpoints = Map.groupBy(tasks, ({ serviceId, networkId }) => `${serviceId} ${networkId}`);
  for (const endpoint of tasks) {
    const network = networks.get(endpoint.networkId);
    if (network !== undefined) {
      network.addresses.set(endpoint.taskName.toLowerCase(), [endpoint.address]);
      network.reverse.set(endpoint.address, endpoint.taskName);
    }
  }
  const nodes = slotNodesOf(cluster);
  for (const service of [...cluster.services].sort((a, b) => (a.id < b.id ? -1 : 1))) {
    for (const [networkId, network] of networks) {
      const members = endpoints.get(`${service.id} ${networkId}`) ?? [];
      addService(service, members, { networkId, network, nodes });
    }
  }
}

function slotNodesOf({ self, peers }: ClusterNetworkState): SlotNodes {
  const hostnames = new Map(peers.map(({ nodeId, hostname }) => [nodeId, hostname]));
  if (self.hostname !== undefined) {
    hostnames.set(self.nodeId, self.hostname);
  }
  const ready = peers.filter(({ isReady }) => isReady).map(({ nodeId }) => nodeId);
  return { selfId: self.nodeId, readyIds: new Set([self.nodeId, ...ready]), hostnames };
}

function addService(
  service: WireService,
  members: readonly WireEndpoint[],
  target: { readonly networkId: string; readonly network: NamesBuilder; readonly nodes: SlotNodes },
): void {
  const { networkId, network, nodes } = target;
  const virtualIp = service.virtualIps.find((vip) => vip.networkId === networkId)?.address;
  if (virtualIp === undefined && members.length === 0) {
    return;
  }
  const peers = service.hasPeerDiscovery === true ? members : [];
  const starting = members.filter((peer) => isStartingPeer(peer, service) && nodes.readyIds.has(peer.nodeId));
  const serving = [
    ...new Set(members.filter((member) => member.isServing).map((member) => member.address)),
  ].sort();
  const addresses = service.mode === 'vip' && virtualIp !== undefined ? [virtualIp] : serving;
  const tasks = [...serving, ...starting.map((peer) => peer.address).sort()];
  const slots = buildServiceSlots(service, members, nodes);
  const names = namesOf(service, networkId);
  for (const name of names) {
    network.addresses.set(name, addresses);
    network.addresses.set(`tasks.${name}`, tasks);
    network.slots.set(name, slots);
  }
  // The first alias of a stack's service is its short name, which is what its peers are configured with.
  const preferred = [...names.slice(1, 2), ...names.slice(0, 1)];
  for (const peer of peers) {
    const label = slotLabelsOf(peer, nodes).at(-1) ?? '';
    network.reverseSlots.set(
      peer.address,
      preferred.map((name) => `${label}.${name}`),
    );
  }
  if (virtualIp !== undefined) {
    network.reverse.set(virtualIp, service.name);
  }
}

/** Registers the name even without an address, so that queries for it are not forwarded. */
function addAddress(names: Map<string, string[]>, name: string, address: string | undefined): void {
  const addresses = names.get(name) ?? [];
  names.set(name, addresses);
  if (address !== undefined && !addresses.includes(address)) {
    addresses.push(address);
  }
}
