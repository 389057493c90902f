import ipaddr from 'ipaddr.js';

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
/** The length of `ffff:ffff:ffff:ffff:ffff:ffff:255.255.255.255`. */
const ADDRESS_CHARS_MAX = 45;
const EXAMPLE = { 4: ['10.20.0.5', '10.20.0.0/24'], 6: ['fd00::5', 'fd00:1::/64'] } as const;

/** Parses an IPv4 or IPv6 address. Returns undefined for invalid input, including zones (`fe80::1%eth0`). */
export function parseIp(text: string): IpAddress | undefined {
  const family = text.includes(':') ? 6 : 4;
  if (!isStrictIp(text, family)) {
    return undefined;
  }
  // The library would read `::1.2.3.4` as `::ffff:1.2.3.4`.
  const address = (family === 4 ? ipaddr.IPv4 : ipaddr.IPv6).parse(text.replace(/^::(?=\d+\.)/, '::0:'));
  return { family, value: address.toByteArray().reduce((value, byte) => (value << 8n) | BigInt(byte), 0n) };
}

/** The library also accepts zones, and octal, hexadecimal or short IPv4 addresses, which programs read differently. */
function isStrictIp(text: string, family: IpFamily): boolean {
  if (text.length > ADDRESS_CHARS_MAX || !/^[\da-f:.]+$/i.test(text)) {
    return false;
  }
  const last = text.slice(text.lastIndexOf(':') + 1);
  return family === 4
    ? ipaddr.IPv4.isValidFourPartDecimal(text)
    : ipaddr.IPv6.isValid(text) && (!last.includes('.') || ipaddr.IPv4.isValidFourPartDecimal(last));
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

/** Formats an address as the kernel and Docker do. IPv6 follows RFC 5952. */
export function formatIp({ family, value }: IpAddress): string {
  const bytes: number[] = [];
  for (let shift = BITS[family] - 8; shift >= 0; shift -= 8) {
    bytes.push(Number((value >> BigInt(shift)) & 0xffn));
  }
  return ipaddr.fromByteArray(bytes).toString();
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
