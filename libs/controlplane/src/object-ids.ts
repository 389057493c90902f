import { randomFillSync } from 'node:crypto';

import { newObjectId } from '@skep/kernel';

const POOL_BYTES = 4096;

/**
 * A source of new object ids. Its random bytes are fetched for 256 of them at once: asking the system costs five times as much as
 * the rest of an id, and each task has one.
 */
export function objectIds(): () => string {
  const pool = new Uint8Array(POOL_BYTES);
  let used = POOL_BYTES;
  const take = (count: number): Uint8Array => {
    if (used + count > POOL_BYTES) {
      randomFillSync(pool);
      used = 0;
    }
    used += count;
    return pool.subarray(used - count, used);
  };
  return () => newObjectId(take);
}
