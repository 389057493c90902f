/** The parts of the plan that follow the cluster's tasks: routes to endpoints, and load balancing. */
import type { PortConfig } from '@skep/model';
import { isEncryptedNetwork } from '@skep/model/network-encryption';
import { targetKeyOf, type WireEndpoint, type WirePeer, type WireService } from '@skep/wire';

import { flowTargetOf } from '../conntrack/stale-flows.ts';
import { meshChain, portsByAddress, vipChain } from '../nft/balancing.ts';
import { NO_TASKS_CHAIN, hex } from '../nft/nft-base.ts';
import { deviceToward, type ActiveOverlay } from '../state/active-overlays.ts';
import { targetPortOf } from '../state/endpoint-targets.ts';
import { nodeLinkLocal, nodeMac } from '../state/naming.ts';
import { isPreempted } from '../state/preempted-ports.ts';
import type { BackendPools, PoolSpec } from './backend-pools.ts';
import { peerObjects } from './host-parts.ts';
import type { Part } from './part.ts';
import { localStateOf, type PlanContext } from './plan-context.ts';

/** Each of these makes an endpoint a backend only while the service has no better one. The highest counts most. */
const PENALTY = { nodeNotReady: 4, notListening: 2, remote: 1 } as const;

/** Plans the route to an endpoint, and its place in the load balancers of its service. */
export function planEndpoint(
  part: Part,
  endpoint: WireEndpoint,
  context: PlanContext,
  pools: BackendPools,
): void {
  const { networkId, nodeId, isServing } = endpoint;
  const isLocal = nodeId === context.input.cluster?.self.nodeId;
  const isNodeReady = isLocal || context.peers.all.get(nodeId)?.isReady === true;
  const service = context.input.directory.services.get(endpoint.serviceId);
  const peer = context.peers.usable.get(nodeId);
  const { isRunning, isStarting } = localStateOf(endpoint, context);
  // A local endpoint counts only while its container runs, regardless of the managers' view.
  const rank = rankOf(isServing && (!isLocal || isRunning), isNodeReady);
  const flow = flowTargetOf(isServing, isNodeReady);
  for (const overlay of context.overlays.get(networkId) ?? []) {
    const address = overlay.addressOf(endpoint.address);
    if (address === undefined) {
      continue;
    }
    if (flow !== undefined) {
      part.claim(part.plan.flows, address, flow);
    }
    if (peer !== undefined) {
      planRoute(part, { address, peer, overlay }, context);
    }
    planTunnelPeer(part, endpoint, overlay);
    if (service !== undefined) {
      const task = { endpoint, service, rank, isLocal };
      planVipTarget(part, { ...task, overlay, address, isStarting }, context, pools);
      if (overlay === context.ingress) {
        planMeshTargets(part, task, context, pools);
      }
    }
  }
}

function rankOf(acceptsConnections: boolean, isNodeReady: boolean): number | undefined {
  return acceptsConnections ? (isNodeReady ? 0 : PENALTY.nodeNotReady) : undefined;
}

function planTunnelPeer(part: Part, { nodeId, isServing }: WireEndpoint, { network }: ActiveOverlay): void {
  if (isEncryptedNetwork(network.driverOpts) && !network.isIngress) {
    const { hosting, serving } = part.plan.tunnel;
    (isServing ? [hosting, serving] : [hosting]).forEach((ledger) => part.claim(ledger, nodeId, true));
  }
}

function planVipTarget(
  part: Part,
  task: ServiceTask & {
    readonly overlay: ActiveOverlay;
    readonly address: string;
    readonly isStarting: boolean;
  },
  context: PlanContext,
  pools: BackendPools,
): void {
  const { overlay, address, rank } = task;
  const vip = vipPoolOf(part, task.service, overlay, context);
  if (vip !== undefined && rank !== undefined) {
    part.claim(pools.candidatesOf(vip), address, rank);
  }
  if (vip !== undefined && task.isStarting && !task.endpoint.isServing) {
    // A starting task reaches itself at its service's virtual address, so a health check by service name tests this task.
    part.element(overlay.family, 'own_service', `${address} . ${vip.key}`, address);
  }
}

function planRoute(
  part: Part,
  to: { readonly address: string; readonly peer: WirePeer; readonly overlay: ActiveOverlay },
  { input, ingress }: PlanContext,
): void {
  const { address, peer, overlay } = to;
  const device = deviceToward(overlay, input.cluster, peer);
  const route = { kind: 'route', table: input.naming.routeTable, type: 'unicast', device } as const;
  if (overlay.family === 6) {
    // IPv6 uses the forwarding entry of IPv4. The neighbour entry is permanent, so no neighbour discovery takes place.
    const via = nodeLinkLocal(peer.addr);
    part.objects(
      { kind: 'neighbour', device, address: via, macAddress: nodeMac(peer.addr) },
      { ...route, destination: `${address}/128`, via },
    );
    return;
  }
  part.objects({ ...route, destination: `${address}/32`, via: peer.addr });
  if (overlay === ingress) {
    for (const host of [peer.addr, ...(peer.otherAddrs ?? [])]) {
      part.element(4, 'mesh_returns', `${host} . ${address}`);
    }
  } else {
    part.objects(...peerObjects(device, peer));
  }
}

interface ServiceTask {
  readonly endpoint: WireEndpoint;
  readonly service: WireService;
  /** Undefined if the task accepts no new connections. */
  readonly rank: number | undefined;
  readonly isLocal: boolean;
}

function planMeshTargets(part: Part, task: ServiceTask, context: PlanContext, pools: BackendPools): void {
  const { endpoint, service, rank, isLocal } = task;
  for (const port of meshPortsOf(service)) {
    const target = `${endpoint.address} . ${String(targetPortOf(endpoint, port))}`;
    if (port.protocol === 'udp' && !endpoint.isServing) {
      part.element(4, 'udp_not_serving', target);
    }
    if (rank !== undefined) {
      const isFallback = endpoint.targets?.[targetKeyOf(port)]?.isFallback === true;
      const evenRank = rank + (isFallback ? PENALTY.notListening : 0);
      const isPreferred = isLocal && service.evenPorts?.includes(port.publishedPort) !== true;
      const pool = pools.candidatesOf(meshPoolOf(part, service, port, context));
      part.claim(pool, target, evenRank + (isPreferred ? 0 : PENALTY.remote));
      if (port.protocol === 'udp') {
        part.claim(pools.candidatesOf(flowPoolOf(service, port)), target, evenRank);
      }
    }
  }
}

/** Plans the VIPs of a service and its ports in the routing mesh. */
export function planService(
  part: Part,
  service: WireService,
  context: PlanContext,
  pools: BackendPools,
): void {
  const { hasNumberedMaps } = context.input.host;
  for (const overlay of service.virtualIps.flatMap(
    ({ networkId }) => context.overlays.get(networkId) ?? [],
  )) {
    const pool = vipPoolOf(part, service, overlay, context);
    if (pool !== undefined) {
      const { family, group } = overlay;
      const targets = pools.backendsOf(pool);
      const chain = targets.length === 0 ? undefined : vipChain(pool.key, targets, hasNumberedMaps);
      if (chain !== undefined) {
        part.chains(family, chain);
      }
      part.element(family, 'vip_addresses', pool.key);
      part.element(
        family,
        'service_vips',
        `${hex(group)} . ${pool.key}`,
        `goto ${chain?.[0] ?? NO_TASKS_CHAIN}`,
      );
    }
  }
  if (context.ingress !== undefined) {
    meshPortsOf(service).forEach((port) => planMeshPort(part, { service, port }, context, pools));
  }
}

function planMeshPort(
  part: Part,
  { service, port }: { readonly service: WireService; readonly port: MeshPort },
  context: PlanContext,
  pools: BackendPools,
): void {
  const { input } = context;
  const { protocol, publishedPort } = port;
  const key = `${protocol}/${String(publishedPort)}`;
  if (input.host.heldPorts.has(key)) {
    if (!isPreempted(input, key)) {
      part.problem(
        `port ${String(publishedPort)}/${protocol} of service ${service.name} is in use by a process of this ` +
          'host, or reserved; free it or publish another port',
      );
    }
    return;
  }
  const pool = meshPoolOf(part, service, port, context);
  const targets = pools.backendsOf(pool);
  if (targets.length === 0) {
    return;
  }
  const chain = meshChain({ protocol, port: publishedPort }, targets, input.host.hasNumberedMaps);
  part.chains(4, chain);
  part.element(4, 'mesh_ports', pool.key, `goto ${chain[0]}`);
  if (protocol === 'udp') {
    const all = Object.fromEntries(portsByAddress(pools.backendsOf(flowPoolOf(service, port))));
    part.claim(part.plan.udpMesh, String(publishedPort), { hostAddress: '0.0.0.0', targets: all });
  }
}

type MeshPort = PortConfig & { readonly publishedPort: number };

function meshPortsOf({ ingressPorts }: WireService): MeshPort[] {
  return ingressPorts.filter(
    (port): port is MeshPort => port.publishMode === 'ingress' && (port.publishedPort ?? 0) > 0,
  );
}

/** The ingress network carries only published ports, so it has no VIPs. */
function vipPoolOf(
  { plan }: Part,
  { id, virtualIps }: WireService,
  { network, family, addressOf }: ActiveOverlay,
  { input }: PlanContext,
): PoolSpec | undefined {
  const vip = network.isIngress ? undefined : virtualIps.find(({ networkId }) => networkId === network.id);
  const key = vip && addressOf(vip.address);
  const map = input.host.hasNumberedMaps ? plan.tables[family].elementsOf('service_targets') : undefined;
  return key === undefined ? undefined : { serviceId: id, key, map };
}

function meshPoolOf({ plan }: Part, { id }: WireService, port: MeshPort, { input }: PlanContext): PoolSpec {
  const map = input.host.hasNumberedMaps ? plan.tables[4].elementsOf('mesh_targets') : undefined;
  return { serviceId: id, key: `${port.protocol} . ${String(port.publishedPort)}`, map };
}

/** The tasks at which an existing UDP flow may stay. A local task does not displace the remote ones. */
function flowPoolOf({ id }: WireService, { publishedPort }: MeshPort): PoolSpec {
  return { serviceId: id, key: `flows ${String(publishedPort)}` };
}
