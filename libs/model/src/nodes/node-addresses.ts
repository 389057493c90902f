import { containsIp, hostOf, parseIp, requirePrefix } from '@skep/kernel';

import type { Node } from './node.ts';

/** The engine label with the IPv4 addresses of the host's interfaces, separated by commas. */
export const HOST_ADDRESSES_LABEL = 'skep.host-addresses';
export const HOST_ADDRESSES_MAX = 8;
/** The same for IPv6, without link-local addresses. */
export const HOST_IPV6_ADDRESSES_LABEL = 'skep.host-ipv6-addresses';

/** Of the documentation ranges, only 192.0.2.0/24 is listed, which hypervisors use for host-only links. */
const PRIVATE_IPV4 = [
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.0.0.0/24',
  '192.0.2.0/24',
  '192.168.0.0/16',
  '198.18.0.0/15',
  '224.0.0.0/3',
].map((text) => requirePrefix(text));
const GLOBAL_IPV6 = requirePrefix('2000::/3');

/** Whether `text` is an IP address that may be reachable from the internet. */
export function isPublicAddress(text: string): boolean {
  const ip = parseIp(text);
  if (ip === undefined) {
    return false;
  }
  return ip.family === 6 ? containsIp(GLOBAL_IPV6, ip) : !PRIVATE_IPV4.some((range) => containsIp(range, ip));
}

/** Returns the address to which other nodes send overlay traffic. */
export function dataPathAddressOf({ dataPathAddr, status }: Pick<Node, 'dataPathAddr' | 'status'>): string {
  return dataPathAddr ?? hostOf(status.addr);
}

/** Other nodes put these addresses into their firewall rules, so they are validated. */
const isRoutableIpv4 = (text: string): boolean => parseIp(text)?.family === 4 && !text.startsWith('127.');

/** Returns the addresses that a host has reported, or undefined if its version does not report them. */
export function interfaceAddressesOf({ description }: Pick<Node, 'description'>): string[] | undefined {
  return description?.engine.labels?.[HOST_ADDRESSES_LABEL]
    ?.split(',', HOST_ADDRESSES_MAX)
    .filter(isRoutableIpv4);
}

export function ipv6AddressesOf({ description }: Pick<Node, 'description'>): string[] {
  const reported = description?.engine.labels?.[HOST_IPV6_ADDRESSES_LABEL]?.split(',', HOST_ADDRESSES_MAX);
  return reported?.filter((text) => parseIp(text)?.family === 6) ?? [];
}

/** Returns the IPv4 addresses, other than its data path address, from which a node's packets can arrive. */
export function otherAddressesOf(node: Node): string[] {
  const all = new Set([hostOf(node.status.addr), ...(interfaceAddressesOf(node) ?? []), node.natAddr ?? '']);
  all.delete(dataPathAddressOf(node));
  return [...all].filter(isRoutableIpv4);
}
