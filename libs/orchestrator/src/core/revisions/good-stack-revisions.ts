import type { GoodStackRevision } from '@skep/model';
import type { ReadTx } from '@skep/store';

export function goodStackRevisions(tx: ReadTx): GoodStackRevision[] {
  return tx.list('stack').flatMap(({ releases }) => releases.good);
}
