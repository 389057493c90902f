import { encodeCbor } from '@skep/kernel';
import type { HistoryRecord } from '@skep/model';

import type { AppliedEntry } from '../apply.ts';
import { encodeEntry } from '../entry.ts';
import type { Kind } from '../objects.ts';
import { toEntry } from '../plan.ts';
import { Store } from '../store.ts';

/** Objects by kind, in the form that a release up to 0.4.0 stored. */
export type OldObjects = Partial<Record<Kind, readonly object[]>>;

/** Applies an entry of format 1 with actions as they are on the wire. */
export function applyOldEntry(
  store: Store,
  actions: readonly object[],
  history: readonly HistoryRecord[] = [],
): AppliedEntry {
  const logIndex = store.logIndex + 1;
  return store.apply(
    encodeCbor({ v: 1, id: `old-${String(logIndex)}`, atMs: 1000, actions, history }),
    logIndex,
  );
}

/** Returns a store that has replayed the log of a release up to 0.4.0. */
export function oldStore(objects: OldObjects, history: readonly HistoryRecord[] = []): Store {
  const store = new Store();
  const actions = Object.entries(objects).flatMap(([k, list]) => list.map((o) => ({ op: 'put', k, o })));
  const { error } = applyOldEntry(store, actions, history);
  if (error !== undefined) {
    throw error;
  }
  return store;
}

/** Plans the migration on the first store, and applies it to all. Returns the entry that migrated the first. */
export function migrate(leader: Store, ...followers: Store[]): AppliedEntry {
  const results = leader.planMigration({ nowMs: 9000 }).map((planned) => {
    const logIndex = leader.logIndex + 1;
    const bytes = encodeEntry(toEntry(planned, { newId: () => `migration-${String(logIndex)}` }));
    followers.forEach((store) => store.apply(bytes, logIndex));
    return leader.apply(bytes, logIndex);
  });
  const last = results.at(-1);
  if (last === undefined || last.error !== undefined) {
    throw last?.error ?? new Error('the store is already migrated');
  }
  return last;
}
