import { lastOf, prefixOf, requireIp, requirePrefix, type IpAddress } from '@skep/kernel';

import {
  addAddress,
  addNeighbour,
  addRoute,
  addVeth,
  bringLinkUp,
  enableHairpin,
  disableAddressGeneration,
} from '../kernel/netlink.ts';
import type { NetlinkRequest } from '../kernel/netlink.ts';
import { VETH_HOST_MAC, bridgedVethName, routedVethName } from '../state/naming.ts';
import type { Naming } from '../state/naming.ts';
import type { LocalAttachment, MacvlanSettings } from '../state/state.ts';

const LINK_LOCAL = { prefixLength: 16, broadcast: requireIp('169.254.255.255') };
const DEFAULT_ROUTE = { 4: requirePrefix('0.0.0.0/0'), 6: requirePrefix('::/0') };

/** An interface to create in a container's network namespace. */
export interface InterfacePlan {
  readonly naming: Naming;
  readonly attachment: LocalAttachment;
  /** The bridge that the host end of the veth pair joins. Absent for a routed interface. */
  readonly bridgeName: string | undefined;
  readonly isIsolated?: boolean;
  /** Set for a macvlan interface, which has no host end. */
  readonly macvlan?: MacvlanSettings & { readonly parent: string; readonly mtu: number | undefined };
  /** Absent on an IPv6-only network. */
  readonly gateway?: string;
  /** The gateway's MAC address on a routed interface, if it is not that of the host end. */
  readonly gatewayMac?: string;
  readonly mtu: number;
  readonly isDefaultRoute: boolean;
  /** Set if the attachment has an IPv6 address. */
  readonly ipv6?: { readonly gateway: string; readonly isDefaultRoute: boolean };
  /** Device group of the host end. */
  readonly group: number;
}

/** Returns the name of the host end of an attachment's veth pair. */
export function hostVethName(naming: Naming, link: 'bridged' | 'routed', endpointId: string): string {
  return link === 'bridged' ? bridgedVethName(naming, endpointId) : routedVethName(naming, endpointId);
}

/** Returns both possible host end names, bridged and routed, of every attachment. */
export function hostVethNames(
  naming: Naming,
  attachments: readonly Pick<LocalAttachment, 'endpointId'>[],
): string[] {
  return attachments.flatMap(({ endpointId }) =>
    (['bridged', 'routed'] as const).map((link) => hostVethName(naming, link, endpointId)),
  );
}

/** Like {@link hostVethName}, for a planned interface. */
export function plannedVethName({ naming, bridgeName, attachment }: InterfacePlan): string {
  return hostVethName(naming, bridgeName === undefined ? 'routed' : 'bridged', attachment.endpointId);
}

/**
 * Returns the netlink requests for the host namespace. They create the veth pair with its host end as the host's plan
 * specifies it, so the reconciler has nothing left to do. `bridgeIndex` is absent if the bridge does not exist.
 */
export function hostRequests(
  plan: InterfacePlan,
  namespaceFd: number,
  bridgeIndex: number | undefined,
): NetlinkRequest[] {
  const { attachment, mtu, group, bridgeName } = plan;
  const name = plannedVethName(plan);
  const near = {
    name,
    mtu,
    group,
    ...(bridgeName === undefined ? { macAddress: VETH_HOST_MAC } : {}),
    ...(bridgeIndex === undefined ? {} : { masterIndex: bridgeIndex }),
  };
  const far = { name: attachment.interfaceName, mtu, macAddress: attachment.macAddress };
  return [
    addVeth({ near, far, farNamespaceFd: namespaceFd }),
    disableAddressGeneration(name),
    ...(bridgeIndex === undefined ? [] : [enableHairpin(name, plan.isIsolated)]),
    bringLinkUp(name),
  ];
}

/**
 * Returns the netlink requests for the container's namespace. On a routed network the whole subnet is reached through
 * the host end, whose MAC address is fixed. This avoids ARP and keeps the neighbour table empty, whose size limit all
 * namespaces share.
 */
export function containerRequests(plan: InterfacePlan, deviceIndex: number): NetlinkRequest[] {
  const { attachment, isDefaultRoute, bridgeName } = plan;
  const { interfaceName, prefixLength = 32 } = attachment;
  const linkLocal = (attachment.linkLocalAddresses ?? []).map((one) =>
    addAddress({ deviceIndex, address: requireIp(one, 'address', 4), ...LINK_LOCAL }),
  );
  if (attachment.address === undefined || plan.gateway === undefined) {
    return [bringLinkUp(interfaceName), ...linkLocal, ...ipv6Requests(plan, deviceIndex)];
  }
  const address = requireIp(attachment.address, 'address', 4);
  const gateway = requireIp(plan.gateway, 'gateway', 4);
  const subnet = prefixOf(address, prefixLength);
  const addressSpec = { deviceIndex, address, prefixLength };
  const up = bringLinkUp(interfaceName);
  const addressing =
    bridgeName !== undefined || plan.macvlan !== undefined
      ? [addAddress({ ...addressSpec, broadcast: { family: 4, value: lastOf(subnet) } }), up]
      : [
          addAddress({ ...addressSpec, isRouted: true }),
          up,
          ...routedRequests(addressSpec, gateway, plan.gatewayMac),
        ];
  return [
    ...addressing,
    ...linkLocal,
    ...(isDefaultRoute ? [addRoute({ deviceIndex, destination: DEFAULT_ROUTE[4], gateway })] : []),
    ...ipv6Requests(plan, deviceIndex),
  ];
}

function routedRequests(
  spec: { readonly deviceIndex: number; readonly address: IpAddress; readonly prefixLength: number },
  gateway: IpAddress,
  macAddress = VETH_HOST_MAC,
): NetlinkRequest[] {
  const { deviceIndex, address: source, prefixLength } = spec;
  return [
    addNeighbour({ deviceIndex, address: gateway, macAddress }),
    addRoute({ deviceIndex, destination: prefixOf(gateway, gateway.family === 4 ? 32 : 128), source }),
    addRoute({ deviceIndex, destination: prefixOf(source, prefixLength), gateway, source }),
  ];
}

function ipv6Requests(
  { attachment, ipv6, bridgeName, macvlan }: InterfacePlan,
  deviceIndex: number,
): NetlinkRequest[] {
  if (attachment.ipv6 === undefined || ipv6 === undefined) {
    return [];
  }
  const { address, prefixLength } = attachment.ipv6;
  const spec = { deviceIndex, address: requireIp(address, 'address', 6), prefixLength };
  const gateway = requireIp(ipv6.gateway, 'gateway', 6);
  const isRouted = (bridgeName ?? macvlan) === undefined;
  return [
    addAddress({ ...spec, isRouted }),
    ...(isRouted ? routedRequests(spec, gateway) : []),
    ...(ipv6.isDefaultRoute ? [addRoute({ deviceIndex, destination: DEFAULT_ROUTE[6], gateway })] : []),
  ];
}

/**
 * Returns the sysctls, relative to /proc/sys/net, that enable IPv6 on a container interface. Router advertisements are
 * ignored, and duplicate address detection is off so that it does not delay the start.
 */
export function ipv6Sysctls(interfaceName: string): readonly (readonly [path: string, value: string])[] {
  const at = `ipv6/conf/${interfaceName}`;
  return [
    [`${at}/accept_ra`, '0'],
    [`${at}/accept_dad`, '0'],
    [`${at}/disable_ipv6`, '0'],
  ];
}

/** Returns the sysctls to set before an interface comes up. The user's come last, so they take precedence. */
export function interfaceSysctls({
  attachment,
  ipv6,
  macvlan,
}: InterfacePlan): readonly (readonly [path: string, value: string])[] {
  const { interfaceName: name, sysctls = [] } = attachment;
  // Neighbours on the LAN may have cached another MAC address for this IP address.
  const announcements = [
    `ipv4/conf/${name}/arp_notify`,
    ...(ipv6 === undefined ? [] : [`ipv6/conf/${name}/ndisc_notify`]),
  ];
  return [
    ...(ipv6 === undefined ? [] : ipv6Sysctls(name)),
    ...(macvlan === undefined ? [] : announcements.map((path) => [path, '1'] as const)),
    ...sysctls.map(([path, value]) => [path.replace('IFNAME', name), value] as const),
  ];
}

/** Returns the `ip -batch` command that sets or replaces the default route of either family. */
export function defaultRouteLine(gateway: string, device: string): string {
  return `route replace default via ${gateway} dev ${device}`;
}

/** A candidate for the container's default route. */
export interface GatewayCandidate {
  readonly networkId: string;
  readonly isIngress: boolean;
  readonly isInternal: boolean;
  readonly isBridge: boolean;
  readonly priority: number;
}

/**
 * Chooses the network of the default route: ingress if the container is on it (routing mesh replies must return by the
 * same path), else the highest priority, else a bridge, else the first. Internal networks are never chosen.
 */
export function chooseGateway(candidates: readonly GatewayCandidate[]): string | undefined {
  const rank = (candidate: GatewayCandidate): readonly [number, number, number] => [
    candidate.isIngress ? 1 : 0,
    candidate.priority,
    candidate.isBridge ? 1 : 0,
  ];
  let best: GatewayCandidate | undefined;
  for (const candidate of candidates) {
    if (candidate.isInternal) {
      continue;
    }
    if (best === undefined || compare(rank(candidate), rank(best)) > 0) {
      best = candidate;
    }
  }
  return best?.networkId;
}

function compare(a: readonly number[], b: readonly number[]): number {
  for (const [index, value] of a.entries()) {
    const other = b[index] ?? 0;
    if (value !== other) {
      return value - other;
    }
  }
  return 0;
}
