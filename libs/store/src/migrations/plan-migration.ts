import { encodeCbor } from '@skep/kernel';
import { MANAGER_LEVEL } from '@skep/model';

import { ENTRY_BYTES_MAX, ENTRY_CHANGES_MAX, type ReplaceAction, type StoreAction } from '../entry.ts';
import { KINDS, isMerged } from '../objects.ts';
import type { StoreState } from '../state.ts';
import { storedFormOf } from './stored-form.ts';

/** From this level, the digest covers every kind. */
const COMPLETE_DIGEST_LEVEL = 9;
const BATCH_BYTES_MAX = ENTRY_BYTES_MAX / 2;

export const MIGRATE = { op: 'migrate', k: 'cluster', level: MANAGER_LEVEL } as const;

/**
 * Returns the actions of each entry that raises the state to today's level. The last entry migrates it atomically.
 *
 * Managers before 0.4.0 skipped some merged kinds, and no digest compared them, so managers can differ in these. The
 * earlier entries therefore give every manager the leader's objects, and the last one drops any others.
 */
export function planMigration(state: StoreState): StoreAction[][] {
  if (state.level >= COMPLETE_DIGEST_LEVEL) {
    return [[MIGRATE]];
  }
  const replacements = KINDS.filter(isMerged).flatMap((k) =>
    [...state.tables[k].values()].map((object): ReplaceAction => ({
      op: 'replace',
      k,
      o: storedFormOf(object),
    })),
  );
  const batches: StoreAction[][] = [];
  let bytes = Infinity;
  for (const action of replacements) {
    const size = encodeCbor(action).byteLength;
    if (bytes + size > BATCH_BYTES_MAX || batches.at(-1)?.length === ENTRY_CHANGES_MAX) {
      batches.push([]);
      bytes = 0;
    }
    batches.at(-1)?.push(action);
    bytes += size;
  }
  return [...batches, [{ ...MIGRATE, aligned: { after: state.logIndex, count: replacements.length } }]];
}
