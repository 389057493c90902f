import type { Service } from '@skep/model';
import type { ReadTx } from '@skep/store';

/** Returns a version above all earlier ones. Each rollout, including a rollback, has one to identify its tasks. */
export function nextSpecVersion(tx: ReadTx, service?: Service): number {
  return Math.max(tx.logIndex, service?.specVersion ?? 0, service?.previousSpecVersion ?? 0) + 1;
}
