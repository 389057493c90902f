import { z } from 'zod';

import { formatIp, parseIp } from '@skep/kernel';

/** An address of a node, as people write it. */
export const HostAddress = z
  .string()
  .max(64)
  .refine((text) => parseIp(text) !== undefined, 'must be an IP address, such as 127.0.0.1');

/** An address in its usual form; undefined when it stands for all of the node's addresses, or is none. */
export function oneAddress(text: string | undefined): string | undefined {
  const address = parseIp(text ?? '');
  return address === undefined || address.value === 0n ? undefined : formatIp(address);
}

/** Addresses that each host has for itself. */
export function isLoopback(text: string): boolean {
  const address = parseIp(text);
  return address?.family === 4 ? address.value >> 24n === 127n : address?.value === 1n;
}

/**
 * Whether the same port cannot be open on both addresses of a node at a time. Without an address it is open on all of
 * them.
 */
export function addressesMeet(a: string | undefined, b: string | undefined): boolean {
  const [one, other] = [oneAddress(a), oneAddress(b)];
  return one === undefined || other === undefined || one === other;
}
