import { SwarmError } from '@skep/kernel';

import type { MigrateAction } from '../entry.ts';
import { deepFreeze } from '../freeze.ts';
import { KINDS, isMerged } from '../objects.ts';
import type { Overlay } from '../overlay.ts';
import type { AnyObject, StoreState } from '../state.ts';
import { MIGRATIONS } from './index.ts';
import { StateDraft } from './state-draft.ts';
import { currentFormOf, storedFormOf } from './stored-form.ts';

/** Runs the migrations up to the action's level, and writes the result to the overlay. The state does not change. */
export function applyMigration(state: StoreState, overlay: Overlay, action: MigrateAction): void {
  const isOutdated = (object: AnyObject): boolean => object.version <= (action.aligned?.after ?? -1);
  const draft = new StateDraft(
    (kind) =>
      overlay.list(kind).flatMap((each) => (isMerged(kind) && isOutdated(each) ? [] : storedFormOf(each))),
    { nowMs: overlay.nowMs, hasAuditChain: state.auditHead !== undefined },
  );
  const count = KINDS.filter(isMerged).reduce((sum, kind) => sum + draft.list(kind).length, 0);
  if (action.aligned !== undefined && count !== action.aligned.count) {
    throw new SwarmError('version_conflict', 'the state changed while its migration was prepared');
  }
  MIGRATIONS.filter(({ level }) => level > state.level && level <= action.level).forEach((migration) =>
    draft.migrate(migration),
  );
  for (const kind of KINDS) {
    overlay.list(kind).forEach(({ id }) => draft.get(kind, id) ?? overlay.remove(kind, id));
  }
  for (const kind of KINDS) {
    for (const object of draft.list(kind)) {
      const before = overlay.get(kind, object.id);
      if (before === undefined || storedFormOf(before) !== object) {
        overlay.put(kind, currentFormOf(action.level, kind, deepFreeze(object))).keepsTimes = true;
      }
    }
  }
  draft.events.forEach((event) => overlay.record(event));
}
