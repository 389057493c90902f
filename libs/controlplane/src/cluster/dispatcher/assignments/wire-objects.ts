import { defined } from '@skep/kernel';
import {
  taskNameOf,
  compareTaskStates,
  stopSettingsOf,
  evenPortsOf,
  NODE_DOWN_REASON,
  isLostTask,
  isServingTask,
  isTerminalState,
  originServiceIdOf,
  liveSpecs,
  withStopSettings,
  withoutReleaseSteps,
  type Attachment,
  type Network,
  type Node,
  type PortConfig,
  type Service,
  type Task,
} from '@skep/model';
import { isIpv6Pool } from '@skep/model/dual-stack';
import { hasNetworkPolicy } from '@skep/model/network-policy';
import { dataPathAddressOf, otherAddressesOf } from '@skep/model/node-addresses';
import { hasPeerDiscovery } from '@skep/model/peer-discovery';
import { isReadyTask } from '@skep/model/readiness-check';
import { servedRoutesOf } from '@skep/orchestrator';
import { addressOf } from '@skep/store';
import type { WireEndpoint, WireNetwork, WirePeer, WireService, WireTask } from '@skep/wire';

/** Whether a task is sent to its agent: from its assignment until it is removed. */
export function isAssigned(task: Task): boolean {
  return task.nodeId !== undefined && compareTaskStates(task.status.state, 'assigned') >= 0;
}

/**
 * Whether a task still needs its networks, secrets and configs. It does until its container has ended, regardless of
 * its desired state, so that it can shut down gracefully.
 */
export function isLive(task: Task): boolean {
  return isAssigned(task) && !isTerminalState(task.status.state);
}

export function networkIdsOf({ networks }: Pick<Task, 'networks'>): string[] {
  return networks.map(({ networkId }) => networkId);
}

/** Undefined while the allocator has not given the network its VNI and subnets. */
export function toWireNetwork(network: Network): WireNetwork | undefined {
  if (network.vni === undefined || network.ipam === undefined || network.ipam.length === 0) {
    return undefined;
  }
  return defined({
    id: network.id,
    name: network.spec.name,
    vni: network.vni,
    subnets: network.ipam
      .filter((pool) => !isIpv6Pool(pool))
      .map(({ subnet, gateway }) => ({ subnet, gateway })),
    ipv6: network.ipam.find(isIpv6Pool),
    isInternal: network.spec.internal === true,
    isIngress: network.spec.ingress === true,
    isAttachable: network.spec.attachable === true,
    driverOpts: network.spec.driverOpts,
  });
}

export const receivesTraffic = ({ status }: Node): boolean =>
  status.state === 'ready' || status.state === 'disconnected';

/** Undefined while the node has never had a session and so no address is known. */
export function toWirePeer(node: Node): WirePeer | undefined {
  const addr = dataPathAddressOf(node);
  const otherAddrs = otherAddressesOf(node);
  if (addr === '') {
    return undefined;
  }
  return {
    nodeId: node.id,
    hostname: node.description?.hostname ?? node.id,
    addr,
    ...(otherAddrs.length === 0 ? {} : { otherAddrs }),
    isReady: receivesTraffic(node),
    ...(node.hasEncryptedLinks && { hasEncryptedLinks: true }),
  };
}

export function ingressPortsOf(service: Service): PortConfig[] {
  const ports = service.endpoint?.ports ?? [];
  return ports.filter((port) => port.publishMode === 'ingress' && (port.publishedPort ?? 0) > 0);
}

/** Returns the networks and aliases of the current and the last good revision. */
function networksOf(service: Service): { target: string; aliases: string[] }[] {
  const attachments = liveSpecs(service).flatMap(({ task }) => task.networks ?? []);
  return [...Map.groupBy(attachments, ({ target }) => target)].map(([target, all]) => ({
    target,
    aliases: [...new Set(all.flatMap(({ aliases = [] }) => aliases))],
  }));
}

/** Returns the networks that a service joins or has a VIP on. An ID can appear more than once. */
export function networkIdsOfService(service: Service): string[] {
  const ids = (service.endpoint?.virtualIps ?? []).map(({ networkId }) => networkId);
  liveSpecs(service).forEach(({ task }) => task.networks?.forEach(({ target }) => ids.push(target)));
  return ids;
}

/** A pseudo network ID for routing mesh ports, which are open on every node. */
export const EVERYWHERE = '*';

/** A pseudo network ID for services with domains, which every proxy node receives. */
export const ROUTED = '@';

/** A pseudo network ID for services with a network policy, which every node receives. */
export const RESTRICTED = '!';

/** Returns a pseudo network ID for the services whose routes use a secret for basic authentication. */
export const guardedBy = (secretId: string): string => `${ROUTED}${secretId}`;

export function basicAuthSecretIdsOf(service: Service | undefined): string[] {
  return service === undefined ? [] : servedRoutesOf(service).flatMap(({ usersId }) => usersId ?? []);
}

/**
 * Returns the networks on which a service is reachable, including {@link EVERYWHERE} and {@link ROUTED}. Other nodes do
 * not receive it.
 */
export function reachOf(service: Service): string[] {
  const networkIds = [
    ...networkIdsOfService(service),
    ...(ingressPortsOf(service).length === 0 ? [] : [EVERYWHERE]),
    ...(servedRoutesOf(service).length === 0 ? [] : [ROUTED]),
    ...(hasNetworkPolicy(service.spec) || service.isQuarantined === true ? [RESTRICTED] : []),
    ...basicAuthSecretIdsOf(service).map(guardedBy),
  ];
  return [...new Set(networkIds)];
}

/** Converts a service for a node on `networkIds`. Undefined if it is unreachable there. */
export function toWireService(
  service: Service,
  {
    networkIds,
    ingressId,
  }: {
    readonly networkIds: ReadonlySet<string>;
    readonly ingressId?: string | undefined;
  },
): WireService | undefined {
  const { endpoint } = service;
  if (endpoint === undefined) {
    return undefined;
  }
  const ingressPorts = ingressPortsOf(service);
  const joined = networksOf(service).filter(({ target }) => networkIds.has(target));
  const virtualIps = endpoint.virtualIps
    .filter(({ networkId }) => networkIds.has(networkId))
    .map(({ networkId, address }) => ({ networkId, address: addressOf(address) }));
  const evenPorts = evenPortsOf({ labels: service.spec.labels, ports: ingressPorts });
  // No traffic uses the VIPs of the ingress network.
  if (
    ingressPorts.length + joined.length === 0 &&
    virtualIps.every(({ networkId }) => networkId === ingressId)
  ) {
    return undefined;
  }
  return {
    id: service.id,
    name: service.spec.name,
    mode: endpoint.mode,
    virtualIps,
    ingressPorts,
    ...(evenPorts.length === 0 ? {} : { evenPorts }),
    ...(liveSpecs(service).some(hasPeerDiscovery) ? { hasPeerDiscovery: true } : {}),
    aliases: joined
      .filter(({ aliases }) => aliases.length > 0)
      .map(({ target, aliases }) => ({ networkId: target, names: aliases })),
  };
}

/** Converts a task for its agent, with the service's current stop settings. */
export function toWireTask(stored: WireTask, service: Service | undefined): WireTask {
  const task = withoutManagerFields(stored);
  const container = withoutReleaseSteps(task.spec.container);
  const ended =
    service === undefined
      ? container
      : withStopSettings(container, stopSettingsOf(service.spec.task.container));
  return { ...task, serviceId: originServiceIdOf(task), spec: { ...task.spec, container: ended } };
}

/**
 * A lost task gets the desired state `ready`, with which an agent neither stops nor starts a container. A request for a proof
 * marks the status as stale, to which an agent responds with a report.
 */
function withoutManagerFields(stored: WireTask): WireTask {
  const {
    loop: _loop,
    expectedPorts: _expectedPorts,
    attempt: _attempt,
    cause: _cause,
    isChallenger: _isChallenger,
    proof,
    isInterrupted: _isInterrupted,
    lostAtMs: _lostAtMs,
    ...task
  } = stored;
  if (isLostTask(stored)) {
    return { ...task, desiredState: 'ready' };
  }
  return proof === 'requested' && isServingTask(stored)
    ? { ...task, status: { ...task.status, reason: { code: NODE_DOWN_REASON } } }
    : task;
}

export function endpointId(taskId: string, networkId: string): string {
  return `${taskId}/${networkId}`;
}

export function splitEndpointId(id: string): { readonly memberId: string; readonly networkId: string } {
  const slash = id.indexOf('/');
  return { memberId: id.slice(0, slash), networkId: id.slice(slash + 1) };
}

/** Undefined when the task has no address there, is not placed, or has ended. */
export function toWireEndpoint(task: Task, networkId: string): WireEndpoint | undefined {
  const attachment = task.networks.find((candidate) => candidate.networkId === networkId);
  const address = attachment?.addresses[0];
  if (address === undefined || task.nodeId === undefined || !isLive(task)) {
    return undefined;
  }
  return {
    id: endpointId(task.id, networkId),
    taskId: task.id,
    taskName: taskNameOf(task),
    serviceId: task.serviceId,
    nodeId: task.nodeId,
    networkId,
    address: addressOf(address),
    isServing: task.oneOff === undefined && isReadyTask(task),
  };
}

/** Like {@link toWireEndpoint}, for a standalone container. Its names resolve while it runs. */
export function toAttachedEndpoint(
  { id, name, nodeId, isRunning, containerId, networks }: Attachment,
  networkId: string,
): WireEndpoint | undefined {
  const attachment = networks.find((candidate) => candidate.networkId === networkId);
  const address = attachment?.addresses[0];
  if (address === undefined) {
    return undefined;
  }
  return {
    id: endpointId(id, networkId),
    taskId: id,
    taskName: name,
    serviceId: '',
    nodeId,
    networkId,
    address: addressOf(address),
    isServing: isRunning,
    aliases: [containerId.slice(0, 12), ...(attachment?.aliases ?? [])],
  };
}
