import type { KernelObject } from '../kernel/kernel-object.ts';
import { usablePeers, type ActiveOverlay } from '../state/active-overlays.ts';
import type { Ipv6View } from '../state/ipv6-overlays.ts';
import { nodeLinkLocal, nodeMac, routedVethName } from '../state/naming.ts';
import type { PlanInput } from '../state/plan-input.ts';
import { subnetRoutes } from './subnet-routes.ts';

/**
 * Returns the IPv6 addresses, neighbours and routes of dual-stack overlays. They use the devices and forwarding entries
 * of IPv4. Every neighbour entry is permanent, so no neighbour discovery takes place.
 */
export function ipv6OverlayObjects({ input, overlays }: Ipv6View, rulePriority: number): KernelObject[] {
  if (overlays.length === 0) {
    return [];
  }
  const action = { type: 'lookup', table: input.naming.routeTable } as const;
  return [
    { kind: 'rule', isIpv6: true, priority: rulePriority, action },
    ...overlays.flatMap((overlay) => [...localObjects(input, overlay), ...remoteObjects(input, overlay)]),
  ];
}

/** The host may disable IPv6 on new devices by default. */
export function enableIpv6(device: string): KernelObject {
  return { kind: 'sysctl', path: `ipv6/conf/${device}/disable_ipv6`, value: '0', device };
}

function localObjects(
  { naming }: PlanInput,
  { network, device, subnets, attachments }: ActiveOverlay,
): KernelObject[] {
  const table = naming.routeTable;
  return [
    enableIpv6(device),
    ...subnets.flatMap(({ subnet, gateway }): KernelObject[] => [
      { kind: 'address', device, address: `${gateway}/128` },
      ...subnetRoutes(naming, network, subnet),
    ]),
    ...attachments.flatMap(({ endpointId, address, macAddress }): KernelObject[] => {
      const veth = routedVethName(naming, endpointId);
      return [
        enableIpv6(veth),
        { kind: 'neighbour', device: veth, address, macAddress },
        { kind: 'route', table, destination: `${address}/128`, type: 'unicast', device: veth },
      ];
    }),
  ];
}

function remoteObjects({ naming, cluster }: PlanInput, overlay: ActiveOverlay): KernelObject[] {
  const { device } = overlay;
  const local = new Set(overlay.attachments.map(({ address }) => address));
  const byNode = Map.groupBy(overlay.endpoints, ({ nodeId }) => nodeId);
  const peers = cluster === undefined ? [] : usablePeers(cluster).filter(({ nodeId }) => byNode.has(nodeId));
  return peers.flatMap(({ nodeId, addr }): KernelObject[] => {
    const route = {
      kind: 'route',
      table: naming.routeTable,
      type: 'unicast',
      device,
      via: nodeLinkLocal(addr),
    } as const;
    return [
      { kind: 'neighbour', device, address: route.via, macAddress: nodeMac(addr) },
      ...(byNode.get(nodeId) ?? [])
        .filter(({ address }) => !local.has(address))
        .map(({ address }) => ({ ...route, destination: `${address}/128` })),
    ];
  });
}
