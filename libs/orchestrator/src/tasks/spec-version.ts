import type { Service } from '@skep/model';
import type { ReadTx } from '@skep/store';

/**
 * Returns a spec version greater than any that the service has had. Every rollout, including a rollback, gets a unique
 * version that identifies its tasks.
 */
export function nextSpecVersion(tx: ReadTx, service?: Service): number {
  return Math.max(tx.logIndex, service?.specVersion ?? 0, service?.previousSpecVersion ?? 0) + 1;
}
