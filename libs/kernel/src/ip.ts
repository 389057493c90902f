import { SwarmError } from './errors.ts';

export type IpFamily = 4 | 6;

/** An IPv4 or IPv6 address as a number. */
export interface IpAddress {
  readonly family: IpFamily;
  readonly value: bigint;
}

/** An IPv4 or IPv6 network (CIDR prefix). */
export interface IpPrefix {
  readonly family: IpFamily;
  readonly first: bigint;
  readonly prefixLength: number;
}

const BITS = { 4: 32, 6: 128 } as const;
const GROUPS = 8;
const EXAMPLE = { 4: ['10.20.0.5', '10.20.0.0/24'], 6: ['fd00::5', 'fd00:1::/64'] } as const;

/** Parses an IPv4 or IPv6 address. Returns undefined for invalid input, including zones (`fe80::1%eth0`). */
export function parseIp(text: string): IpAddress | undefined {
  const family = text.includes(':') ? 6 : 4;
  const value = family === 4 ? parseIpv4(text) : parseIpv6(text);
  return value === undefined ? undefined : { family, value };
}

/** Like {@link parseIp}, but throws `invalid_argument`, naming `field`, for invalid input or the wrong `family`. */
export function requireIp(text: string, field = 'address', family?: IpFamily): IpAddress {
  const address = parseIp(text);
  if (address === undefined || (family !== undefined && address.family !== family)) {
    const name = family === undefined ? 'IP' : `IPv${String(family)}`;
    throw new SwarmError(
      'invalid_argument',
      `${field}: "${text.slice(0, 80)}" is not a valid ${name} address; example: ${EXAMPLE[family ?? 4][0]}`,
    );
  }
  return address;
}

function parseIpv4(text: string): bigint | undefined {
  const match = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})$/.exec(text);
  if (match === null) {
    return undefined;
  }
  let value = 0;
  for (const part of match.slice(1)) {
    const byte = Number(part);
    // Some programs read a leading zero as octal.
    if (byte > 255 || (part.length > 1 && part.startsWith('0'))) {
      return undefined;
    }
    value = value * 256 + byte;
  }
  return BigInt(value);
}

function parseIpv6(text: string): bigint | undefined {
  // The last four bytes may be written as an IPv4 address.
  const dotted = /^(.*:)([\d.]*\.[\d.]*)$/.exec(text);
  const v4 = dotted === null ? 0n : parseIpv4(dotted[2] ?? '');
  if (v4 === undefined) {
    return undefined;
  }
  const plain =
    dotted === null ? text : `${dotted[1] ?? ''}${(v4 >> 16n).toString(16)}:${(v4 & 0xffffn).toString(16)}`;
  const [head = '', tail, ...extra] = plain.split('::');
  const before = head === '' ? [] : head.split(':');
  const after = tail === undefined || tail === '' ? [] : tail.split(':');
  const missing = GROUPS - before.length - after.length;
  const hasAllGroups = tail === undefined ? missing === 0 : missing > 0 && extra.length === 0;
  if (!hasAllGroups || ![...before, ...after].every((group) => /^[0-9a-f]{1,4}$/i.test(group))) {
    return undefined;
  }
  const zeros = Array<string>(missing).fill('0');
  return [...before, ...zeros, ...after].reduce((value, group) => (value << 16n) | BigInt(`0x${group}`), 0n);
}

/** Formats an address as the kernel and Docker do. IPv6 follows RFC 5952. */
export function formatIp({ family, value }: IpAddress): string {
  return family === 4 ? formatIpv4(Number(value)) : formatIpv6(value);
}

function formatIpv4(value: number): string {
  return [24, 16, 8, 0].map((shift) => String((value >>> shift) & 0xff)).join('.');
}

function formatIpv6(value: bigint): string {
  const groups = Array.from({ length: GROUPS }, (_, index) =>
    Number((value >> BigInt(16 * (GROUPS - 1 - index))) & 0xffffn),
  );
  const zeros = longestZeros(groups);
  const text = (part: readonly number[]): string => part.map((group) => group.toString(16)).join(':');
  return zeros.length < 2
    ? text(groups)
    : `${text(groups.slice(0, zeros.start))}::${text(groups.slice(zeros.start + zeros.length))}`;
}

/** Returns the first longest run of zero groups. */
function longestZeros(groups: readonly number[]): { readonly start: number; readonly length: number } {
  let best = { start: 0, length: 0 };
  let length = 0;
  for (const [index, group] of groups.entries()) {
    length = group === 0 ? length + 1 : 0;
    if (length > best.length) {
      best = { start: index - length + 1, length };
    }
  }
  return best;
}

/** Parses `fd00::/64` or `10.0.0.0/8` and clears the host bits. Returns undefined for invalid input. */
export function parsePrefix(text: string): IpPrefix | undefined {
  const [addressText = '', lengthText = '', ...extra] = text.split('/');
  const address = parseIp(addressText);
  const prefixLength = /^\d{1,3}$/.test(lengthText) ? Number(lengthText) : Number.POSITIVE_INFINITY;
  return address === undefined || extra.length > 0 || prefixLength > BITS[address.family]
    ? undefined
    : prefixOf(address, prefixLength);
}

/** Like {@link parsePrefix}, but throws `invalid_argument`, naming `field`, for invalid input or the wrong `family`. */
export function requirePrefix(text: string, field = 'subnet', family?: IpFamily): IpPrefix {
  const prefix = parsePrefix(text);
  if (prefix === undefined || (family !== undefined && prefix.family !== family)) {
    const name = family === undefined ? 'IP' : `IPv${String(family)}`;
    throw new SwarmError(
      'invalid_argument',
      `${field}: "${text.slice(0, 80)}" is not a valid ${name} network; example: ${EXAMPLE[family ?? 4][1]}`,
    );
  }
  return prefix;
}

/** Returns the network of the given prefix length that contains the address. */
export function prefixOf({ family, value }: IpAddress, prefixLength: number): IpPrefix {
  const hostBits = BigInt(BITS[family] - prefixLength);
  return { family, prefixLength, first: (value >> hostBits) << hostBits };
}

export function formatPrefix({ family, first, prefixLength }: IpPrefix): string {
  return `${formatIp({ family, value: first })}/${String(prefixLength)}`;
}

/** Returns the last address of a network. */
export function lastOf({ family, first, prefixLength }: IpPrefix): bigint {
  return first + (1n << BigInt(BITS[family] - prefixLength)) - 1n;
}

export function containsIp(prefix: IpPrefix, address: IpAddress): boolean {
  return prefix.family === address.family && address.value >= prefix.first && address.value <= lastOf(prefix);
}

export function containsPrefix(outer: IpPrefix, inner: IpPrefix): boolean {
  return outer.prefixLength <= inner.prefixLength && overlapsPrefix(outer, inner);
}

export function overlapsPrefix(a: IpPrefix, b: IpPrefix): boolean {
  return a.family === b.family && a.first <= lastOf(b) && b.first <= lastOf(a);
}

/** Maps an IPv6 address to its /64 prefix, because one client can use any address in it. */
export function networkOf(address: string): string {
  const ip = parseIp(address.split('%')[0] ?? '');
  return ip?.family === 6 ? formatPrefix(prefixOf(ip, 64)) : address;
}

/** Returns the remote address of a socket, without the prefix that a dual-stack listener adds to IPv4 addresses. */
export function plainAddress(address: string | undefined): string {
  return address?.replace(/^::ffff:(?=\d+\.)/, '') ?? 'unknown';
}
