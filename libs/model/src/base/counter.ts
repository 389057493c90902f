import { z } from 'zod';

const COUNTER_MAX = 2n ** 64n - 1n;

/** An unsigned 64-bit counter: a number up to 2^53, and a decimal string above. */
export const Counter64 = z.union([z.int().nonnegative(), z.string().regex(/^\d{16,20}$/)]);
export type Counter64 = z.infer<typeof Counter64>;

/** Increments a counter, wrapping around to 0. */
export function nextCount(counter: Counter64 | undefined): Counter64 {
  return toCounter64(BigInt(counter ?? 0) + 1n);
}

/** Converts `value` to a number if that is exact, and to a string otherwise. */
export function toCounter64(value: bigint): Counter64 {
  const wrapped = value > COUNTER_MAX ? 0n : value;
  return wrapped <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(wrapped) : String(wrapped);
}
