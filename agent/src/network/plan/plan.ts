import { IPV6_MTU_MIN, WIREGUARD_OVERHEAD_BYTES, isEncryptedNetwork } from '@skep/model';
import type { WireNetwork } from '@skep/wire';

import { planUdpPorts, type UdpPorts } from '../conntrack/udp-ports.ts';
import { planTunnel, type TunnelPlan } from '../encryption/tunnel-plan.ts';
import { toKernelState } from '../kernel/kernel-object.ts';
import type { KernelObject, KernelState } from '../kernel/kernel-object.ts';
import { planNft, planNft6 } from '../nft/plan-nft.ts';
import { planPolicy, type PolicyTables } from '../nft/plan-policy.ts';
import type { NftModel } from '../nft/render-nft.ts';
import { activeOverlays, usablePeers } from '../state/active-overlays.ts';
import type { ActiveOverlay } from '../state/active-overlays.ts';
import { ipv6View } from '../state/ipv6-overlays.ts';
import { withIpv6Publications } from '../state/ipv6-publications.ts';
import {
  BRIDGE_LINK_LOCAL,
  IPV6_FORWARDING,
  MARK_MASK,
  NODE_INDEX_MAX,
  bridgeGroup,
  bridgedVethName,
  containerMac,
  nodeMac,
  nodeMark,
  overlayGroup,
  routedVethName,
} from '../state/naming.ts';
import type { Naming } from '../state/naming.ts';
import type { HostFacts, PlanInput } from '../state/plan-input.ts';
import { hasBridge, type LocalNetwork } from '../state/state.ts';
import { enableIpv6, ipv6OverlayObjects } from './ipv6-overlay-plan.ts';
import { subnetRoutes } from './subnet-routes.ts';

/** Bytes VXLAN over IPv4 adds: outer IPv4 20, UDP 8, VXLAN 8, inner Ethernet 14 (RFC 7348). */
export const VXLAN_OVERHEAD_BYTES = 50;

/** The desired kernel state, and the parts of the input that could not be planned. */
export interface NetworkPlan {
  readonly kernel: KernelState;
  readonly nft: NftModel;
  /** The IPv6 table. Absent if no network has IPv6. */
  readonly nft6?: NftModel;
  /** Absent while the cluster has neither a project nor a network policy. */
  readonly policy?: PolicyTables | undefined;
  /** See `ClusterNetworkState.isCached`. */
  readonly isCached?: boolean | undefined;
  readonly udpPorts: UdpPorts;
  /** Undefined if this host is on no encrypted network. */
  readonly tunnel: TunnelPlan | undefined;
  /** One message for each omitted part of the input. */
  readonly problems: readonly string[];
}

/** Computes the desired kernel state of this host's networks. Pure and deterministic. */
export function planNetworks(rawInput: PlanInput): NetworkPlan {
  const problems: string[] = [];
  const input = withIpv6Publications(withUsableIpv6(withHostSideOnly(rawInput), problems), problems);
  const overlays = activeOverlays(input, problems);
  const dualStack = ipv6View(input, withoutIpv6Problem(input, overlays, problems));
  const hasIpv6 = dualStack.overlays.length > 0 || input.localNetworks.some(({ ipv6 }) => ipv6 !== undefined);
  const objects: KernelObject[] = [
    { kind: 'sysctl', path: 'ipv4/ip_forward', value: '1' },
    ...(hasIpv6 ? ipv6Objects(input) : []),
    ...bridgeObjects(input),
    ...vethObjects(input),
    ...overlays.flatMap((overlay) => overlayObjects(input, overlay)),
    ...policyObjects(input, overlays, problems),
    ...ipv6OverlayObjects(dualStack, containerRulePriority(input.naming)),
  ];
  const nft = planNft(input, overlays, problems);
  return {
    kernel: toKernelState(objects),
    nft,
    ...(hasIpv6 ? { nft6: planNft6(input, dualStack) } : {}),
    policy: planPolicy(input, [...overlays, ...dualStack.overlays]),
    isCached: input.cluster?.isCached,
    udpPorts: planUdpPorts(input, [...overlays, ...dualStack.overlays]),
    tunnel: planTunnel(input, overlays),
    problems,
  };
}

/** The host does not route macvlan networks. One with a parent needs nothing, and one without needs a bridge with no address. */
function withHostSideOnly(input: PlanInput): PlanInput {
  const skipped = new Set(input.localNetworks.filter((network) => !hasBridge(network)).map(({ id }) => id));
  return {
    ...input,
    localNetworks: input.localNetworks.filter(hasBridge).map((network) => {
      const { subnet: _subnet, gateway: _gateway, ipv6: _ipv6, ...bare } = network;
      return network.macvlan === undefined ? network : { ...bare, isInternal: true };
    }),
    containers:
      skipped.size === 0
        ? input.containers
        : input.containers.map((container) => ({
            ...container,
            attachments: container.attachments.filter(({ networkId }) => !skipped.has(networkId)),
          })),
  };
}

/** Reduces the networks to IPv4 if the host has lost IPv6. */
function withUsableIpv6(input: PlanInput, problems: string[]): PlanInput {
  if (input.host.ipv6 !== undefined || input.localNetworks.every(({ ipv6 }) => ipv6 === undefined)) {
    return input;
  }
  return {
    ...input,
    localNetworks: input.localNetworks.map(({ ipv6, ...network }) => {
      if (ipv6 !== undefined) {
        problems.push(`network ${network.name}: IPv6 is unavailable on this host; containers use IPv4 only`);
      }
      return network;
    }),
  };
}

/** Returns why this host cannot carry the IPv6 traffic of a dual-stack overlay network, if so. */
export function overlayIpv6Problem(
  network: WireNetwork,
  host: Pick<HostFacts, 'ipv6' | 'underlayMtu'>,
): string | undefined {
  if (network.ipv6 === undefined) {
    return undefined;
  }
  if (host.ipv6 === undefined) {
    return `network ${network.name} has IPv6, which is disabled on this host; enable it, or use a network without IPv6`;
  }
  const mtu = overlayMtu(network, host.underlayMtu);
  return mtu >= IPV6_MTU_MIN
    ? undefined
    : `network ${network.name} has an MTU of ${mtu} on this host, and IPv6 requires ${IPV6_MTU_MIN}; raise the MTU of the host's interface, or use a network without IPv6`;
}

/** The running containers of the other overlays keep IPv4. */
function withoutIpv6Problem(
  { host }: PlanInput,
  overlays: readonly ActiveOverlay[],
  problems: string[],
): ActiveOverlay[] {
  return overlays.filter(({ network }) => {
    const problem = overlayIpv6Problem(network, host);
    if (problem !== undefined) {
      problems.push(problem);
    }
    return problem === undefined;
  });
}

/** Enables IPv6 forwarding without losing the routes learned from router advertisements. */
function ipv6Objects({ host }: PlanInput): KernelObject[] {
  return [
    ...(host.ipv6?.advertisedDevices ?? []).map((device): KernelObject => ({
      kind: 'sysctl',
      path: `ipv6/conf/${device}/accept_ra`,
      value: '2',
      device,
    })),
    { kind: 'sysctl', path: IPV6_FORWARDING, value: '1' },
  ];
}

/** MTU of an overlay network's devices, from its driver option or the underlay. */
export function overlayMtu(network: WireNetwork, underlayMtu: number): number {
  const requested = Number(network.driverOpts?.['com.docker.network.driver.mtu'] ?? Number.NaN);
  return Number.isInteger(requested) && requested >= 576 && requested <= 65_535
    ? requested
    : underlayMtu -
        VXLAN_OVERHEAD_BYTES -
        (isEncryptedNetwork(network.driverOpts) ? WIREGUARD_OVERHEAD_BYTES : 0);
}

function bridgeObjects(input: PlanInput): KernelObject[] {
  return input.localNetworks.flatMap((network): KernelObject[] => {
    return [
      {
        kind: 'link',
        type: 'bridge',
        name: network.bridgeName,
        macAddress: containerMac(network.gateway ?? network.id),
        mtu: network.mtu ?? input.host.underlayMtu,
        group: bridgeGroup(input.naming, network.groupIndex),
        isUp: true,
      },
      ...bridgeIpv4Objects(network),
      ...bridgeIpv6Objects(network),
    ];
  });
}

function bridgeIpv4Objects({ bridgeName: device, subnet, gateway }: LocalNetwork): KernelObject[] {
  if (subnet === undefined || gateway === undefined) {
    return [];
  }
  return [
    { kind: 'address', device, address: `${gateway}/${subnet.split('/')[1] ?? '32'}` },
    // Connections from 127.0.0.1 to a published port leave by the bridge.
    routeLocalnet(device),
  ];
}

function bridgeIpv6Objects({ bridgeName: device, ipv6 }: LocalNetwork): KernelObject[] {
  if (ipv6 === undefined) {
    return [];
  }
  return [
    enableIpv6(device),
    { kind: 'address', device, address: `${ipv6.gateway}/${ipv6.subnet.split('/')[1] ?? '64'}` },
    // Neighbour solicitations for forwarded packets need a link-local source address (RFC 4861, 7.2.2).
    { kind: 'address', device, address: BRIDGE_LINK_LOCAL },
  ];
}

function vethObjects(input: PlanInput): KernelObject[] {
  const bridges = new Map(input.localNetworks.map((network) => [network.id, network]));
  const overlays = new Map(input.cluster?.networks.map((network) => [network.id, network]) ?? []);
  const published = new Set(
    input.containers.flatMap(({ publications }) => publications.map(({ address }) => address)),
  );
  const objects: KernelObject[] = [];
  for (const attachment of input.containers.flatMap((container) => container.attachments)) {
    const bridge = bridges.get(attachment.networkId);
    if (bridge !== undefined) {
      const name = bridgedVethName(input.naming, attachment.endpointId);
      const master = bridge.bridgeName;
      objects.push({
        kind: 'link',
        type: 'veth',
        name,
        group: 0,
        isUp: true,
        master,
        isHairpin: true,
        ...(bridge.isIsolated === true ? { isIsolated: true } : {}),
      });
      continue;
    }
    const name = routedVethName(input.naming, attachment.endpointId);
    const overlay = overlays.get(attachment.networkId);
    // A network that the managers no longer send keeps its links, isolated, until its containers are removed.
    const group = overlay === undefined ? input.naming.groupBase : overlayGroup(input.naming, overlay.vni);
    objects.push({ kind: 'link', type: 'veth', name, group, isUp: true });
    // Published ports are also reachable at 127.0.0.1.
    if (overlay?.isIngress === true || published.has(attachment.address ?? '')) {
      objects.push(routeLocalnet(name));
    }
    if (input.host.allRpFilter < 2) {
      // A container may only use the address that is routed to it.
      objects.push({ kind: 'sysctl', path: `ipv4/conf/${name}/rp_filter`, value: '1', device: name });
    }
  }
  return objects;
}

function routeLocalnet(device: string): KernelObject {
  return { kind: 'sysctl', path: `ipv4/conf/${device}/route_localnet`, value: '1', device };
}

function overlayObjects(input: PlanInput, overlay: ActiveOverlay): KernelObject[] {
  const { cluster, naming, host } = input;
  if (cluster === undefined) {
    return [];
  }
  const { device, network } = overlay;
  const table = naming.routeTable;
  const remote = overlay.endpoints.filter((endpoint) => endpoint.nodeId !== cluster.self.nodeId);
  const hosting = new Set(remote.map((endpoint) => endpoint.nodeId));
  const peers = usablePeers(cluster).filter((peer) => network.isIngress || hosting.has(peer.nodeId));
  const peerAddresses = new Map(peers.map((peer) => [peer.nodeId, peer.addr]));
  const local = new Set(overlay.attachments.map((attachment) => attachment.address));
  return [
    {
      kind: 'link',
      type: 'vxlan',
      name: device,
      vni: network.vni,
      local:
        host.isBehindNat === true && !isEncryptedNetwork(network.driverOpts) ? '' : cluster.self.dataPathAddr,
      port: cluster.self.dataPathPort,
      ...(isEncryptedNetwork(network.driverOpts) ? { underlayNetns: naming.tunnelNetns } : {}),
      macAddress: nodeMac(cluster.self.dataPathAddr),
      mtu: overlayMtu(network, host.underlayMtu),
      group: overlay.group,
      isUp: true,
    },
    {
      kind: 'sysctl',
      path: `ipv4/conf/${device}/rp_filter`,
      // Never strict: mesh packets carry the client's address, which is routed through another device.
      value: host.allRpFilter === 0 ? '0' : '2',
      device,
    },
    ...(network.isIngress ? [routeLocalnet(device)] : []),
    ...fastPathObjects(input, overlay),
    ...overlay.subnets.flatMap(({ subnet, gateway }): KernelObject[] => [
      { kind: 'address', device, address: `${gateway}/32` },
      ...subnetRoutes(naming, network, subnet),
    ]),
    ...peers.flatMap((peer): KernelObject[] => [
      { kind: 'neighbour', device, address: peer.addr, macAddress: nodeMac(peer.addr) },
      { kind: 'fdb', device, macAddress: nodeMac(peer.addr), destination: peer.addr },
    ]),
    ...remote.flatMap((endpoint): KernelObject[] => {
      const via = peerAddresses.get(endpoint.nodeId);
      return via === undefined || local.has(endpoint.address)
        ? []
        : [{ kind: 'route', table, destination: `${endpoint.address}/32`, type: 'unicast', device, via }];
    }),
    ...overlay.attachments.flatMap((attachment): KernelObject[] => {
      const veth = routedVethName(naming, attachment.endpointId);
      const { address, macAddress } = attachment;
      return [
        { kind: 'neighbour', device: veth, address, macAddress },
        { kind: 'route', table, destination: `${address}/32`, type: 'unicast', device: veth },
      ];
    }),
  ];
}

/**
 * Ingress has no fast path: mesh connections may differ only by entry host, which only the slow path can distinguish.
 */
function fastPathObjects({ host, naming }: PlanInput, overlay: ActiveOverlay): KernelObject[] {
  if (!host.hasFastPath || overlay.network.isIngress) {
    return [];
  }
  const containers = overlay.attachments.map(({ endpointId }) => routedVethName(naming, endpointId));
  return [
    { kind: 'shortcut', device: overlay.device, leadsTo: 'hosts' },
    ...containers.map((device): KernelObject => ({ kind: 'shortcut', device, leadsTo: 'container' })),
  ];
}

/**
 * Returns the policy routing rules and tables: one table for container addresses, and one per peer that returns mesh
 * replies to their entry host. Unmarked packets skip the per-peer rules.
 */
function policyObjects(
  input: PlanInput,
  overlays: readonly ActiveOverlay[],
  problems: string[],
): KernelObject[] {
  const { cluster, naming } = input;
  if (cluster === undefined || overlays.length === 0) {
    return [];
  }
  const containerRule = containerRulePriority(naming);
  const objects: KernelObject[] = [
    {
      kind: 'rule',
      priority: naming.routeTable,
      mark: { value: 0, mask: MARK_MASK },
      action: { type: 'goto', priority: containerRule },
    },
    { kind: 'rule', priority: containerRule, action: { type: 'lookup', table: naming.routeTable } },
  ];
  const ingress = overlays.find((overlay) => overlay.network.isIngress);
  if (ingress === undefined) {
    return objects;
  }
  for (const peer of usablePeers(cluster)) {
    const index = input.host.nodeIndexes.get(peer.nodeId);
    if (index === undefined) {
      problems.push(
        `node ${peer.nodeId}: no routing mesh index is available; the limit is ${NODE_INDEX_MAX} nodes`,
      );
      continue;
    }
    const table = naming.routeTable + index;
    objects.push(
      {
        kind: 'rule',
        priority: table,
        mark: { value: nodeMark(index), mask: MARK_MASK },
        action: { type: 'lookup', table },
      },
      {
        kind: 'route',
        table,
        destination: '0.0.0.0/0',
        type: 'unicast',
        device: ingress.device,
        via: peer.addr,
      },
    );
  }
  return objects;
}

/** Priority of the rule that looks up container addresses. It follows the rules of all peers. */
export function containerRulePriority(naming: Naming): number {
  return naming.routeTable + NODE_INDEX_MAX + 1;
}
