/** The parts of the plan that follow the host, its peers and its networks. */
import type { IpFamily } from '@skep/kernel';
import { isEncryptedNetwork } from '@skep/model/network-encryption';
import type { WirePeer } from '@skep/wire';

import type { KernelObject, PolicyRule } from '../kernel/kernel-object.ts';
import { baseTable } from '../nft/base-table.ts';
import { encryptedLinkChains, encryptionGuard } from '../nft/encryption-guard.ts';
import { ENTRY_ZONES_CHAIN, hex } from '../nft/nft-base.ts';
import { deviceToward, type ActiveOverlay } from '../state/active-overlays.ts';
import {
  BRIDGE_LINK_LOCAL,
  IPV6_FORWARDING,
  MARK_MASK,
  NODE_INDEX_MAX,
  bridgeGroup,
  containerMac,
  nodeMac,
  nodeMark,
  type Naming,
} from '../state/naming.ts';
import type { PlanInput } from '../state/plan-input.ts';
import { poolsOf, type LocalNetwork } from '../state/state.ts';
import type { Part } from './part.ts';
import type { PlanContext } from './plan-context.ts';
import { overlayMtu, tunnelMtu } from './plan.ts';
import { subnetRoutes } from './subnet-routes.ts';

/** Plans the fixed chains, the routing rules and the bridges. */
export function planHost(part: Part, { input, overlays, ingress, hasIpv6 }: PlanContext): void {
  const active = [...overlays.values()].flat();
  for (const family of hasIpv6 ? ([4, 6] as const) : ([4] as const)) {
    part.table(family, baseTable(family, input, family === 4 ? ingress : undefined));
    part.chains(
      family,
      ...encryptionGuard(
        family,
        active.filter((overlay) => overlay.family === family),
      ),
    );
    part.chains(family, ...encryptedLinkChains(family, input));
    input.localNetworks.forEach((network) => planBridgeSets(part, family, network, input.naming));
  }
  part.objects(
    { kind: 'sysctl', path: 'ipv4/ip_forward', value: '1' },
    ...(hasIpv6 ? ipv6Objects(input) : []),
    ...bridgeObjects(input),
    ...lookupRules(input.naming, active),
  );
}

function planBridgeSets(part: Part, family: IpFamily, network: LocalNetwork, naming: Naming): void {
  const subnet = family === 4 ? network.subnet : network.ipv6?.subnet;
  planIsolation(part, family, bridgeGroup(naming, network.groupIndex), network.isInternal);
  if (subnet !== undefined) {
    part.element(family, 'subnets', subnet);
    if (!network.isInternal && network.isMasqueraded) {
      part.element(family, 'masqueraded', subnet);
    }
  }
  if (family === 4) {
    poolsOf(network, 4).forEach((pool) => part.element(4, 'gateways', pool.subnet, pool.gateway));
  }
}

function planIsolation(part: Part, family: IpFamily, group: number, isInternal: boolean): void {
  part.element(family, 'same_network', `${hex(group)} . ${hex(group)}`);
  if (isInternal) {
    part.element(family, 'internal', hex(group));
  }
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

export function routeLocalnet(device: string): KernelObject {
  return { kind: 'sysctl', path: `ipv4/conf/${device}/route_localnet`, value: '1', device };
}

/** The host may disable IPv6 on new devices by default. */
export function enableIpv6(device: string): KernelObject {
  return { kind: 'sysctl', path: `ipv6/conf/${device}/disable_ipv6`, value: '0', device };
}

/** Returns the rules that lead to the table of container addresses. Unmarked packets skip the rules of the peers. */
function lookupRules(naming: Naming, overlays: readonly ActiveOverlay[]): PolicyRule[] {
  const priority = containerRulePriority(naming);
  const lookup = { kind: 'rule', priority, action: { type: 'lookup', table: naming.routeTable } } as const;
  const skip: PolicyRule = {
    kind: 'rule',
    priority: naming.routeTable,
    mark: { value: 0, mask: MARK_MASK },
    action: { type: 'goto', priority },
  };
  return [
    ...(overlays.length > 0 ? [skip, lookup] : []),
    ...(overlays.some(({ family }) => family === 6) ? [{ ...lookup, isIpv6: true } as const] : []),
  ];
}

/** Priority of the rule that looks up container addresses. It follows the rules of all peers. */
function containerRulePriority(naming: Naming): number {
  return naming.routeTable + NODE_INDEX_MAX + 1;
}

/** Plans the path to each peer on the ingress network, and one routing table per peer that returns mesh replies to it. */
export function planPeers(part: Part, { input, ingress, peers }: PlanContext): void {
  if (ingress === undefined) {
    return;
  }
  const zones = new Map<string, string>();
  for (const peer of peers.usable.values()) {
    const device = deviceToward(ingress, input.cluster, peer);
    part.objects(...peerObjects(device, peer));
    const index = input.host.nodeIndexes.get(peer.nodeId);
    if (index === undefined) {
      part.problem(
        `node ${peer.nodeId}: no routing mesh index is available; the limit is ${NODE_INDEX_MAX} nodes`,
      );
      continue;
    }
    const table = input.naming.routeTable + index;
    const mark = { value: nodeMark(index), mask: MARK_MASK };
    part.objects(
      { kind: 'rule', priority: table, mark, action: { type: 'lookup', table } },
      { kind: 'route', table, destination: '0.0.0.0/0', type: 'unicast', device, via: peer.addr },
    );
    part.element(4, 'entry_marks', nodeMac(peer.addr), hex(mark.value));
    zones.set(peer.addr, `${nodeMac(peer.addr)} : ${String(index)}`);
  }
  if (zones.size > 0) {
    // The zone applies only to the original direction, so replies still find their connection. If two connections would
    // look the same to the task, the kernel gives the later one another source port.
    const rule = `ct original zone set ether saddr map { ${[...zones.values()].join(', ')} }`;
    part.chains(4, [ENTRY_ZONES_CHAIN, { rules: [rule] }]);
  }
}

/** Returns the entries with which a VXLAN device reaches a peer. */
export function peerObjects(device: string, { addr }: WirePeer): KernelObject[] {
  const macAddress = nodeMac(addr);
  return [
    { kind: 'neighbour', device, address: addr, macAddress },
    { kind: 'fdb', device, macAddress, destination: addr },
  ];
}

/** Plans the devices and the subnets of an overlay network. IPv6 uses the devices of IPv4. */
export function planOverlay(part: Part, overlay: ActiveOverlay, { input }: PlanContext): void {
  const { family, network, group } = overlay;
  const devices = [overlay.device, ...(overlay.tunnelDevice === undefined ? [] : [overlay.tunnelDevice])];
  for (const device of devices) {
    part.objects(...(family === 4 ? vxlanObjects(input, overlay, device) : [enableIpv6(device)]));
  }
  planIsolation(part, family, group, network.isInternal);
  if (network.isIngress && family === 4) {
    part.element(4, 'ingress_groups', hex(group));
  }
  for (const { subnet, gateway } of overlay.subnets) {
    const address = `${gateway}/${family === 4 ? '32' : '128'}`;
    part.objects(
      ...devices.map((device) => ({ kind: 'address', device, address }) as const),
      ...subnetRoutes(input.naming, network, subnet),
    );
    part.element(family, 'subnets', subnet);
    part.element(family, 'gateways', subnet, gateway);
    if (!network.isInternal) {
      part.element(family, 'masqueraded', subnet);
    }
  }
}

function vxlanObjects(
  { cluster, naming, host }: PlanInput,
  overlay: ActiveOverlay,
  device: string,
): KernelObject[] {
  if (cluster === undefined) {
    return [];
  }
  const { network } = overlay;
  const isSecond = device === overlay.tunnelDevice;
  const isEncrypted = isSecond || isEncryptedNetwork(network.driverOpts);
  return [
    {
      kind: 'link',
      type: 'vxlan',
      name: device,
      vni: network.vni,
      local: host.isBehindNat === true && !isEncrypted ? '' : cluster.self.dataPathAddr,
      port: cluster.self.dataPathPort,
      ...(isEncrypted ? { underlayNetns: naming.tunnelNetns } : {}),
      macAddress: nodeMac(cluster.self.dataPathAddr),
      mtu: (isSecond ? tunnelMtu : overlayMtu)(network, host.underlayMtu),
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
    ...(hasFastPath(host, overlay) && !isSecond
      ? [{ kind: 'shortcut', device, leadsTo: 'hosts' } as const]
      : []),
  ];
}

/** Ingress has no fast path: mesh connections may differ only by entry host, which only the slow path can distinguish. */
export function hasFastPath(host: PlanInput['host'], { network }: ActiveOverlay): boolean {
  return host.hasFastPath && !network.isIngress;
}
