import { randomFillSync } from 'node:crypto';

import { newObjectId } from '@skep/kernel';

const POOL_BYTES = 4096;

/**
 * Returns an object ID generator. It buffers random bytes for 256 IDs, because the system call costs five times as much
 * as the rest of an ID, and every task needs one.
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
