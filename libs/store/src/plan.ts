import { SwarmError, defined, isDeepEqual } from '@skep/kernel';
import type { HistoryRecord, Task } from '@skep/model';

import {
  ENTRY_CHANGES_MAX,
  type Entry,
  type MergeAction,
  type SetAction,
  type StoreAction,
} from './entry.ts';
import { isMerged } from './objects.ts';
import type { Overlay, PendingChange } from './overlay.ts';
import type { AnyObject } from './state.ts';
import type { Scalar } from './tx.ts';

/** The result of planning a change. The state does not change until its entry is committed and applied. */
export interface Planned<T> {
  readonly value: T;
  readonly actions: readonly StoreAction[];
  readonly history: readonly HistoryRecord[];
  /** The proposer's time. */
  readonly nowMs: number;
  /** The level of the state on which the change was planned. */
  readonly level: number;
}

/** Fields that the store sets. */
const META_FIELDS: ReadonlySet<string> = new Set(['id', 'version', 'createdAtMs', 'updatedAtMs']);
/** Task fields that are derived from the status. */
const STATUS_FIELDS: ReadonlySet<string> = new Set(['status', 'startedAtMs', 'endedAtMs']);

/**
 * The order of actions in an entry. Actions that release names and addresses precede those that claim them. A volume
 * binding comes first, so that it is in the log before the task that depends on it, even if a plan spans several
 * entries.
 */
const OP_ORDER: Readonly<Record<StoreAction['op'], number>> = {
  merge: 0,
  del: 1,
  status: 2,
  set: 3,
  put: 4,
  retime: 5,
  trim: 6,
  replace: 7,
  migrate: 8,
};

export function compileActions(overlay: Overlay): StoreAction[] {
  const actions: StoreAction[] = [...overlay.retimes];
  for (const change of overlay.changes()) {
    compileChange(change, actions);
  }
  if (overlay.trimUpTo !== undefined) {
    actions.push({ op: 'trim', k: 'history', upTo: overlay.trimUpTo });
  }
  return actions
    .map((action, position) => ({ action, position }))
    .sort((a, b) => OP_ORDER[a.action.op] - OP_ORDER[b.action.op] || a.position - b.position)
    .map(({ action }) => action);
}

function compileChange(change: PendingChange, actions: StoreAction[]): void {
  const { kind, id, base, next, version } = change;
  if (isMerged(kind)) {
    if (next !== base) {
      actions.push(next === undefined ? { op: 'del', k: kind, id } : compileMerge(change, next));
    }
    return;
  }
  if (base === undefined) {
    if (next !== undefined) {
      actions.push({ op: 'put', k: kind, o: next });
    }
    return;
  }
  const ver = version === undefined ? {} : { ver: version };
  if (next === undefined) {
    actions.push({ op: 'del', k: kind, id, ...ver });
    return;
  }
  if (change.isStatusChange === true && kind === 'task') {
    actions.push({ op: 'status', k: 'task', id, s: (next as Task).status });
  }
  const set = compileSet(change, base, next);
  if (set !== undefined) {
    actions.push({ ...set, ...ver });
  }
}

/** Names only the changed fields, so writers of different fields do not overwrite each other. */
function compileMerge({ kind, base }: PendingChange, next: AnyObject): MergeAction {
  const before = (base ?? {}) as Readonly<Record<string, unknown>>;
  const after = next as unknown as Readonly<Record<string, unknown>>;
  const changed = [...new Set([...Object.keys(before), ...Object.keys(after)])].filter(
    (field) => !META_FIELDS.has(field) && !isDeepEqual(before[field], after[field]),
  );
  return { op: 'merge', k: kind, o: next, f: changed };
}

function compileSet(change: PendingChange, base: AnyObject, next: AnyObject): SetAction | undefined {
  const before = base as unknown as Readonly<Record<string, unknown>>;
  const after = next as unknown as Readonly<Record<string, unknown>>;
  const isOmitted = (field: string): boolean =>
    META_FIELDS.has(field) || (change.isStatusChange === true && STATUS_FIELDS.has(field));
  const fields: Record<string, unknown> = {};
  const unset: string[] = [];
  const when: Record<string, Scalar> = { ...change.when };
  for (const field of new Set([...Object.keys(before), ...Object.keys(after)])) {
    const [oldValue, newValue] = [before[field], after[field]];
    if (isOmitted(field) || isDeepEqual(oldValue, newValue)) {
      continue;
    }
    if (newValue === undefined) {
      unset.push(field);
    } else {
      fields[field] = newValue;
    }
    if (
      change.version === undefined &&
      (oldValue === undefined || typeof oldValue !== 'object') &&
      !isStructured(newValue)
    ) {
      when[field] = (oldValue ?? null) as Scalar;
    }
  }
  if (Object.keys(fields).length === 0 && unset.length === 0) {
    return undefined;
  }
  return {
    op: 'set',
    k: change.kind,
    id: change.id,
    f: fields,
    ...(unset.length > 0 ? { u: unset } : {}),
    ...(Object.keys(when).length > 0 ? { when } : {}),
  };
}

/** Structured fields have a single writer each, so they get no compare-and-set condition. */
function isStructured(value: unknown): boolean {
  return typeof value === 'object' && value !== null;
}

export interface EntryIdentity {
  readonly newId: () => string;
  readonly requestId?: string;
}

/**
 * Splits a plan into entries of at most {@link ENTRY_CHANGES_MAX} changes. Only for plans whose parts are valid
 * independently, such as those of the control loops. History records go into the first entry.
 */
export function toEntries(planned: Planned<unknown>, identity: EntryIdentity): Entry[] {
  const entries: Entry[] = [];
  for (let start = 0; start < planned.actions.length || entries.length === 0; start += ENTRY_CHANGES_MAX) {
    const actions = planned.actions.slice(start, start + ENTRY_CHANGES_MAX);
    const history = start === 0 ? planned.history : [];
    if (actions.length === 0 && history.length === 0) {
      break;
    }
    entries.push(toOneEntry({ ...planned, actions, history }, identity));
  }
  return entries;
}

/**
 * Converts a plan to a single entry.
 * @throws SwarmError `too_large` for more than {@link ENTRY_CHANGES_MAX} changes.
 */
export function toEntry(planned: Planned<unknown>, identity: EntryIdentity): Entry {
  if (planned.actions.length > ENTRY_CHANGES_MAX) {
    throw new SwarmError(
      'too_large',
      `the change affects ${String(planned.actions.length)} objects; the limit is ${String(ENTRY_CHANGES_MAX)}`,
      { details: { limit: 'changes' } },
    );
  }
  return toOneEntry(planned, identity);
}

function toOneEntry(planned: Planned<unknown>, identity: EntryIdentity): Entry {
  return defined({
    level: planned.level,
    id: identity.newId(),
    atMs: planned.nowMs,
    actions: planned.actions,
    requestId: identity.requestId,
    ...(planned.history.length > 0 ? { history: planned.history } : {}),
  });
}
