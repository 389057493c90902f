import { containsIp, parseIp, parsePrefix } from '@skep/kernel';
import type { WireEndpoint, WireNetwork, WirePeer } from '@skep/wire';

import { overlayGroup, vxlanName } from './naming.ts';
import type { PlanInput } from './plan-input.ts';
import type { ClusterNetworkState, LocalAttachment } from './state.ts';

type Ipv4Attachment = LocalAttachment & { readonly address: string };

/** An overlay network that is set up on this host, with validated subnets and endpoints. */
export interface ActiveOverlay {
  readonly network: WireNetwork;
  readonly device: string;
  readonly group: number;
  readonly subnets: readonly { readonly subnet: string; readonly gateway: string }[];
  readonly endpoints: readonly WireEndpoint[];
  readonly attachments: readonly Ipv4Attachment[];
}

/**
 * Returns the networks to set up: those with a local container, and ingress, which the routing mesh needs on every
 * host.
 */
export function activeOverlays(input: PlanInput, problems: string[]): ActiveOverlay[] {
  if (input.cluster === undefined) {
    return [];
  }
  const attachments = Map.groupBy(
    input.containers
      .flatMap((container) => container.attachments)
      .filter((attachment): attachment is Ipv4Attachment => attachment.address !== undefined),
    (attachment) => attachment.networkId,
  );
  const endpoints = Map.groupBy(input.cluster.endpoints, (endpoint) => endpoint.networkId);
  const active: ActiveOverlay[] = [];
  for (const network of [...input.cluster.networks].sort((a, b) => (a.id < b.id ? -1 : 1))) {
    const local = attachments.get(network.id) ?? [];
    if (!network.isIngress && local.length === 0) {
      continue;
    }
    const subnets = validSubnets(network, problems);
    if (subnets.length > 0) {
      active.push({
        network,
        device: vxlanName(input.naming, network.vni),
        group: overlayGroup(input.naming, network.vni),
        subnets,
        endpoints: endpointsWithin(endpoints.get(network.id) ?? [], subnets),
        attachments: local,
      });
    }
  }
  return active;
}

function validSubnets(network: WireNetwork, problems: string[]): ActiveOverlay['subnets'] {
  return network.subnets.filter(({ subnet, gateway }) => {
    const prefix = parsePrefix(subnet);
    const address = parseIp(gateway);
    const isValid = prefix?.family === 4 && address !== undefined && containsIp(prefix, address);
    if (!isValid) {
      problems.push(
        `network ${network.name}: subnet ${subnet} with gateway ${gateway} is not usable over IPv4`,
      );
    }
    return isValid;
  });
}

/** Returns the endpoints whose address is in one of the subnets. */
function endpointsWithin(
  endpoints: readonly WireEndpoint[],
  subnets: ActiveOverlay['subnets'],
): readonly WireEndpoint[] {
  const prefixes = subnets.map(({ subnet }) => parsePrefix(subnet)).filter((prefix) => prefix !== undefined);
  return endpoints.filter((endpoint) => {
    const address = parseIp(endpoint.address);
    return address !== undefined && prefixes.some((prefix) => containsIp(prefix, address));
  });
}

/**
 * Nodes at other IPv4 data path addresses, by id. An address can occur twice: a host that is installed again joins as a
 * new node, and the old node stays until it is removed.
 */
export function usablePeers({ peers, self }: ClusterNetworkState): WirePeer[] {
  return peers
    .filter(
      ({ nodeId, addr }) =>
        nodeId !== self.nodeId && addr !== self.dataPathAddr && parseIp(addr)?.family === 4,
    )
    .sort((a, b) => (a.nodeId < b.nodeId ? -1 : 1));
}
