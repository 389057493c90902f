import { formatIp, lastOf, parseIp, parsePrefix, type IpPrefix } from '@skep/kernel';

/** IPv6 requires this MTU on every link (RFC 8200). */
export const IPV6_MTU_MIN = 1280;

/** The engine label of a node whose host has no IPv6. */
export const IPV6_DISABLED_LABEL = 'skep.ipv6-disabled';

interface Pool {
  readonly subnet?: string | undefined;
  readonly range?: string | undefined;
}

export function isIpv6Pool({ subnet = '' }: Pool): boolean {
  return subnet.includes(':');
}

/**
 * Converts between the two addresses of an endpoint on a dual-stack overlay network. Only the IPv4 address is allocated.
 * The IPv6 address has the same index in the IPv6 range as the IPv4 address has in the IPv4 subnets, taken in order.
 */
export interface DualStack {
  /** Both return undefined for an address that has no counterpart. */
  readonly toIpv6: (ipv4: string) => string | undefined;
  readonly toIpv4: (ipv6: string) => string | undefined;
  /** The longest IPv6 prefix that has an address for each IPv4 address. */
  readonly prefixLengthMax: number;
}

const sizeOf = (prefix: IpPrefix): bigint => lastOf(prefix) - prefix.first + 1n;

/** Returns the address mapping of a network with these pools, or undefined if none of them is IPv6. */
export function dualStackOf(pools: readonly Pool[]): DualStack | undefined {
  const ipv6 = pools.find(isIpv6Pool);
  const range = parsePrefix(ipv6?.range ?? ipv6?.subnet ?? '');
  if (range === undefined) {
    return undefined;
  }
  let count = 0n;
  const blocks: { readonly 4: bigint; readonly 6: bigint; readonly size: bigint }[] = [];
  for (const prefix of pools.map(({ subnet = '' }) => parsePrefix(subnet))) {
    if (prefix?.family === 4) {
      blocks.push({ 4: prefix.first, 6: range.first + count, size: sizeOf(prefix) });
      count += sizeOf(prefix);
    }
  }
  const convert = (from: 4 | 6, to: 4 | 6) => (text: string) => {
    const { family, value = -1n } = parseIp(text) ?? {};
    const block = blocks.find((one) => value >= one[from] && value < one[from] + one.size);
    return family !== from || block === undefined
      ? undefined
      : formatIp({ family: to, value: block[to] + value - block[from] });
  };
  return {
    toIpv6: convert(4, 6),
    toIpv4: convert(6, 4),
    prefixLengthMax: 128 - (count - 1n).toString(2).length,
  };
}
