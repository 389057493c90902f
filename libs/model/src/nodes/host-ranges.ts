import { formatIp, formatPrefix, hostOf, lastOf, parsePrefix, prefixOf, type IpPrefix } from '@skep/kernel';

import { HOST_NETWORKS_LABEL, type Node } from './node.ts';

/** An address range that hosts use. A container network that overlapped it would make those hosts unreachable. */
export interface HostRange {
  readonly subnet: IpPrefix;
  /** The owner's name, for error messages. */
  readonly owner: string;
}

/** The engine label with the explicit subnets of a node's local networks. The allocator does not choose them. */
export const LOCAL_SUBNETS_LABEL = 'skep.local-subnets';

/** The size of a typical VPC. */
const VPC_PREFIX_LENGTH = 16;

/** Returns the addresses of a node and the host networks that it reports. */
export function rangesOfNode(node: Node): HostRange[] {
  const reported = (node.description?.engine.labels?.[HOST_NETWORKS_LABEL] ?? '').split(',');
  const texts = [hostOf(node.status.addr), node.dataPathAddr ?? '', ...reported];
  return rangesOf(texts, `host ${node.description?.hostname ?? node.id}`);
}

/** Parses addresses and subnets, and skips anything else. */
export function rangesOf(texts: readonly string[], owner: string): HostRange[] {
  return texts.flatMap((text) => {
    const subnet = parsePrefix(text.includes('/') ? text : `${text}/${text.includes(':') ? '128' : '32'}`);
    return subnet === undefined || subnet.prefixLength === 0 ? [] : [{ subnet, owner }];
  });
}

export function describeRange({ subnet, owner }: HostRange): string {
  return lastOf(subnet) === subnet.first
    ? `the address ${formatIp({ family: subnet.family, value: subnet.first })} of ${owner}`
    : `the network ${formatPrefix(subnet)} of ${owner}`;
}

/** Widens a range to its likely VPC. A host reaches the VPC's other subnets by its default route, so it cannot report them. */
export function likelyVpcOf(subnet: IpPrefix): IpPrefix {
  return subnet.family === 4 && subnet.prefixLength > VPC_PREFIX_LENGTH
    ? prefixOf({ family: 4, value: subnet.first }, VPC_PREFIX_LENGTH)
    : subnet;
}

/** Whether a route covers an entire private block. Such a route does not show which part is in use. */
export function isSummaryRoute(subnet: IpPrefix): boolean {
  return subnet.prefixLength <= 8 || (subnet.prefixLength === 12 && formatPrefix(subnet) === '172.16.0.0/12');
}
