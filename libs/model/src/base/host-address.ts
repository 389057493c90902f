import { z } from 'zod';

import { formatIp, parseIp } from '@skep/kernel';

/** An IP address of a node, in any valid notation. */
export const HostAddress = z
  .string()
  .max(64)
  .refine((text) => parseIp(text) !== undefined, 'must be an IP address, such as 127.0.0.1');

/** Returns the canonical form of an address, or undefined for a wildcard or invalid address. */
export function specificAddress(text: string | undefined): string | undefined {
  const address = parseIp(text ?? '');
  return address === undefined || address.value === 0n ? undefined : formatIp(address);
}

export function isLoopback(text: string): boolean {
  const address = parseIp(text);
  return address?.family === 4 ? address.value >> 24n === 127n : address?.value === 1n;
}

/** Whether binding the same port on both addresses would conflict. An absent address is the wildcard. */
export function addressesOverlap(a: string | undefined, b: string | undefined): boolean {
  const [first, second] = [specificAddress(a), specificAddress(b)];
  return first === undefined || second === undefined || first === second;
}
