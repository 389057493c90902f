import { parseIp } from '@skep/kernel';

import type { KernelObject } from '../kernel/kernel-object.ts';
import { INBOUND_ONLY_SET, NO_METADATA_SET, bridgeEgress } from '../nft/egress-rules.ts';
import type { ActiveOverlay } from '../state/active-overlays.ts';
import { inboundOnlyInterface } from '../state/egress.ts';
import { bridgedVethName, overlayGroup, routedVethName } from '../state/naming.ts';
import type { LocalAttachment, LocalContainer, LocalPublication } from '../state/state.ts';
import { enableIpv6, hasFastPath, routeLocalnet } from './host-parts.ts';
import type { Part } from './part.ts';
import type { PlanContext } from './plan-context.ts';

/** Plans the host side of a local container: its interfaces, the routes to them, and its published ports. */
export function planContainer(part: Part, container: LocalContainer, context: PlanContext): void {
  for (const attachment of container.attachments) {
    const isPublished = container.publications.some(({ address }) => address === attachment.address);
    part.objects(...vethObjects(attachment, isPublished, context));
    for (const overlay of context.overlays.get(attachment.networkId) ?? []) {
      planOverlayInterface(part, attachment, overlay, context);
    }
  }
  container.publications.forEach((port) => planPublication(part, port));
  planEgress(part, container, context);
}

function planEgress(part: Part, container: LocalContainer, { input, networks }: PlanContext): void {
  const { naming, host, localNetworks } = input;
  const inboundOnly = inboundOnlyInterface(container, (id) => networks.get(id))?.address;
  if (inboundOnly !== undefined) {
    part.element(4, INBOUND_ONLY_SET, inboundOnly);
  }
  if (container.egress?.allowsMetadata !== false) {
    return;
  }
  for (const { networkId, endpointId, address, ipv6 } of container.attachments) {
    if (ipv6 !== undefined) {
      part.element(6, NO_METADATA_SET, ipv6.address);
    }
    if (address !== undefined) {
      part.element(4, NO_METADATA_SET, address);
      if (host.hasBridgeFilter === true && localNetworks.some(({ id }) => id === networkId)) {
        part.table(
          'bridge',
          bridgeEgress(bridgedVethName(naming, endpointId), address, host.metadataAddresses ?? []),
        );
      }
    }
  }
}

function vethObjects(
  attachment: LocalAttachment,
  isPublished: boolean,
  context: PlanContext,
): KernelObject[] {
  const { naming, host, localNetworks } = context.input;
  const link = { kind: 'link', type: 'veth', isUp: true } as const;
  const bridge = localNetworks.find(({ id }) => id === attachment.networkId);
  if (bridge !== undefined) {
    const name = bridgedVethName(naming, attachment.endpointId);
    const isolation = bridge.isIsolated === true ? { isIsolated: true } : {};
    return [{ ...link, name, group: 0, master: bridge.bridgeName, isHairpin: true, ...isolation }];
  }
  const name = routedVethName(naming, attachment.endpointId);
  const overlay = context.networks.get(attachment.networkId);
  // A network that the managers no longer send keeps its links, isolated, until its containers are removed.
  const group = overlay === undefined ? naming.groupBase : overlayGroup(naming, overlay.vni);
  const objects: KernelObject[] = [{ ...link, name, group }];
  // Published ports are also reachable at 127.0.0.1.
  if (overlay?.isIngress === true || isPublished) {
    objects.push(routeLocalnet(name));
  }
  if (host.allRpFilter < 2) {
    // A container may only use the address that is routed to it.
    objects.push({ kind: 'sysctl', path: `ipv4/conf/${name}/rp_filter`, value: '1', device: name });
  }
  return objects;
}

function planOverlayInterface(
  part: Part,
  attachment: LocalAttachment,
  overlay: ActiveOverlay,
  { input: { naming, host } }: PlanContext,
): void {
  const { family } = overlay;
  const address = family === 4 ? attachment.address : attachment.ipv6?.address;
  if (address === undefined) {
    return;
  }
  const device = routedVethName(naming, attachment.endpointId);
  const destination = `${address}/${family === 4 ? '32' : '128'}`;
  part.objects(
    { kind: 'neighbour', device, address, macAddress: attachment.macAddress },
    { kind: 'route', table: naming.routeTable, destination, type: 'unicast', device },
  );
  part.element(family, 'hairpin', `${address} . ${address}`);
  if (family === 6) {
    part.objects(enableIpv6(device));
  } else if (hasFastPath(host, overlay)) {
    part.objects({ kind: 'shortcut', device, leadsTo: 'container' });
  } else if (overlay.network.isIngress) {
    part.element(4, 'told_apart', address);
  }
}

/** NAT cannot change the address family. A relay serves those ports. */
function planPublication(part: Part, port: LocalPublication): void {
  const family = parseIp(port.address)?.family;
  if (family === undefined || parseIp(port.hostAddress)?.family !== family) {
    return;
  }
  const target = `${port.address} . ${String(port.containerPort)}`;
  const source = `${port.protocol} . ${String(port.hostPort)}`;
  if (port.hostAddress === (family === 4 ? '0.0.0.0' : '::')) {
    part.element(family, 'published', source, target);
  } else {
    part.element(family, 'published_on', `${port.hostAddress} . ${source}`, target);
  }
}
