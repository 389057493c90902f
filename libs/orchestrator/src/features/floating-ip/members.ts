import { containsIp, defined, parseIp, parsePrefix, requireIp, type IpPrefix } from '@skep/kernel';
import { HOST_NETWORKS_LABEL, isProxyNode, proxySettingsOf, type Node } from '@skep/model';
import {
  FLOATING_IP_MEMBERS_MAX,
  SERVER_ID_LABEL,
  type FloatingIp,
  type FloatingIpMember,
} from '@skep/model/floating-ip';
import { interfaceAddressesOf } from '@skep/model/node-addresses';
import type { ReadTx } from '@skep/store';

type Settings = Pick<FloatingIp, 'address' | 'hook'>;

/** Returns a node's ID at the provider. An ID that would need escaping in a URL or in JSON is ignored. */
export function serverIdOf(node: Node): string | undefined {
  const id = node.spec.labels?.[SERVER_ID_LABEL];
  return id !== undefined && /^\w[\w.:-]{0,127}$/.test(id) ? id : undefined;
}

/** Returns the networks to which a node has routes. Its gateways and DNS servers are among them, as single addresses. */
export function hostNetworksOf({ description }: Node): IpPrefix[] {
  const texts = description?.engine.labels?.[HOST_NETWORKS_LABEL]?.split(',') ?? [];
  return texts.flatMap((text) => parsePrefix(text) ?? []);
}

/** Returns the subnet of a node that contains `address`, and the node's own address in it. */
export function attachmentTo(
  address: string,
  node: Node,
): { readonly subnet: IpPrefix; readonly peerAddress: string } | undefined {
  // A wider network that also contains the node's address is reached through a router.
  const narrowestFirst = hostNetworksOf(node)
    .filter(({ prefixLength }) => prefixLength < 32)
    .sort((a, b) => b.prefixLength - a.prefixLength);
  for (const peerAddress of interfaceAddressesOf(node) ?? []) {
    const own = parseIp(peerAddress);
    const subnet = own && narrowestFirst.find((each) => containsIp(each, own));
    if (subnet !== undefined && peerAddress !== address && containsIp(subnet, requireIp(address))) {
      return { subnet, peerAddress };
    }
  }
  return undefined;
}

/** Returns why a proxy node cannot be a member. */
export function exclusionOf(
  node: Node,
  { address, hook }: Settings,
): 'noServerId' | 'otherSubnet' | undefined {
  if (hook !== undefined) {
    return serverIdOf(node) === undefined ? 'noServerId' : undefined;
  }
  return attachmentTo(address, node) === undefined ? 'otherSubnet' : undefined;
}

export function proxyNodesOf(tx: ReadTx): Node[] {
  const settings = proxySettingsOf(tx.cluster());
  return tx.list('node').filter((node) => isProxyNode(settings, node));
}

/**
 * Returns the members for the current nodes. Existing members keep their order and state. A node that is down or drained
 * stays a member: if it still ran keepalived and got no advertisements, it would take the address.
 */
export function planMembers(
  tx: ReadTx,
  floatingIp: Settings & Pick<FloatingIp, 'members'>,
): FloatingIpMember[] {
  const { address, hook, members } = floatingIp;
  const rankOf = ({ id }: Node): number => {
    const index = members.findIndex(({ nodeId }) => nodeId === id);
    return index === -1 ? members.length : index;
  };
  return proxyNodesOf(tx)
    .filter((node) => exclusionOf(node, floatingIp) === undefined)
    .sort((a, b) => rankOf(a) - rankOf(b) || (a.id < b.id ? -1 : 1))
    .slice(0, FLOATING_IP_MEMBERS_MAX)
    .map((node) =>
      defined({
        nodeId: node.id,
        peerAddress: hook === undefined ? attachmentTo(address, node)?.peerAddress : undefined,
        state: members[rankOf(node)]?.state,
      }),
    );
}
