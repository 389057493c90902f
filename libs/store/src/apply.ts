import { SwarmError, assertNever, isSwarmError } from '@skep/kernel';
import { MANAGER_LEVEL, type HistoryEntry, type Service, type Task } from '@skep/model';

import { linkRecord } from './audit-links.ts';
import type { Entry, MergeAction, MigrateAction, RetimeAction, SetAction, StoreAction } from './entry.ts';
import { deepFreeze } from './freeze.ts';
import { applyMigration } from './migrations/apply-migration.ts';
import { endsChain } from './migrations/level-9/audit-chain.ts';
import { currentFormOf, storedFormOf } from './migrations/stored-form.ts';
import { KIND_TITLES, type Kind, type ObjectOf } from './objects.ts';
import { Overlay, assertWhen, outOfSequence, withFields } from './overlay.ts';
import { assertReferences } from './references.ts';
import { withTimeChange } from './retime.ts';
import type { AnyObject, StoreState } from './state.ts';

/** One object that an applied entry changed. `kind` discriminates the type of `new` and `old`. */
export type StoreEvent = { [K in Kind]: StoreEventOf<K> }[Kind];

export interface StoreEventOf<K extends Kind> {
  readonly kind: K;
  readonly op: 'create' | 'update' | 'remove';
  readonly id: string;
  /** Absent after a removal. */
  readonly new?: ObjectOf[K];
  /** Absent for a new object. */
  readonly old?: ObjectOf[K];
}

/** The result of applying one log entry. A rejected entry changes only the log index. */
export interface AppliedEntry {
  readonly logIndex: number;
  /** Empty for log entries without a store payload. */
  readonly entryId: string;
  readonly requestId?: string;
  readonly error?: SwarmError;
  /** The entry migrated the state. */
  readonly isMigration?: true;
  readonly events: readonly StoreEvent[];
  readonly history: readonly HistoryEntry[];
}

/**
 * Applies an entry deterministically: the same bytes at the same index have the same effect on every manager. If any
 * precondition fails, the entire entry is rejected.
 */
export function applyEntry(state: StoreState, entry: Entry, logIndex: number): AppliedEntry {
  const header = {
    logIndex,
    entryId: entry.id,
    ...(entry.requestId === undefined ? {} : { requestId: entry.requestId }),
  };
  const duplicate = state.recent.get(entry.id);
  if (duplicate !== undefined) {
    state.logIndex = logIndex;
    return duplicate.isOk ? { ...header, events: [], history: [] } : rejected(header, alreadyRejected());
  }
  // The first entry of a log decides its level.
  state.level = state.recent.size === 0 ? entry.level : state.level;
  let changes: Changes;
  try {
    changes = applyActions(state, entry);
  } catch (error) {
    if (!isSwarmError(error)) {
      throw error;
    }
    state.logIndex = logIndex;
    state.remember({ id: entry.id, logIndex, isOk: false });
    return rejected(header, error);
  }
  const { overlay, level } = changes;
  const isMigration = level > state.level;
  state.level = level;
  const events = commit(state, overlay, logIndex);
  const history = [...(entry.history ?? []), ...overlay.records].map((record, seq) => {
    const chain = linkRecord(state, record, logIndex);
    return deepFreeze({ id: historyId(logIndex, seq), logIndex, seq, record, ...(chain && { chain }) });
  });
  if (level < MANAGER_LEVEL && events.some(isEndOfChain)) {
    state.auditHead = undefined;
  }
  state.history.append(history);
  if (overlay.trimUpTo !== undefined) {
    state.history.trim(overlay.trimUpTo);
  }
  state.logIndex = logIndex;
  state.remember({ id: entry.id, logIndex, isOk: true });
  return { ...header, events, history, ...(isMigration && { isMigration }) };
}

interface Changes {
  readonly overlay: Overlay;
  /** The level of the state afterwards. */
  readonly level: number;
}

function applyActions(state: StoreState, { level, actions, atMs }: Entry): Changes {
  if (level !== state.level) {
    throw new SwarmError('version_conflict', 'the change was planned before the state was migrated');
  }
  const overlay = new Overlay(state, atMs);
  const [first] = actions;
  if (first?.op === 'migrate') {
    applyMigration(state, overlay, first);
    return { overlay, level: first.level };
  }
  actions.forEach((action) => applyAction(overlay, action as Exclude<StoreAction, MigrateAction>));
  assertReferences(overlay, overlay.changes());
  return { overlay, level };
}

const isEndOfChain = (event: StoreEvent): boolean =>
  event.kind === 'node' && (endsChain(event.old) || endsChain(event.new));

/** Returns an ID that sorts lexicographically by log index and sequence number. */
function historyId(logIndex: number, seq: number): string {
  return `${String(logIndex).padStart(16, '0')}.${String(seq).padStart(4, '0')}`;
}

function alreadyRejected(): SwarmError {
  return new SwarmError('version_conflict', 'the same change was already proposed and rejected');
}

function rejected(header: Pick<AppliedEntry, 'logIndex' | 'entryId'>, error: SwarmError): AppliedEntry {
  return { ...header, error, events: [], history: [] };
}

function applyAction(overlay: Overlay, action: Exclude<StoreAction, MigrateAction>): void {
  switch (action.op) {
    case 'put':
      if (overlay.get(action.k, action.o.id) !== undefined) {
        throw new SwarmError('already_exists', `${KIND_TITLES[action.k]} ${action.o.id} already exists`);
      }
      overlay.store(action.k, action.o);
      return;
    case 'set':
      applySet(overlay, action);
      return;
    case 'merge':
      applyMerge(overlay, action);
      return;
    case 'status':
      overlay.setTaskStatus(action.id, action.s);
      return;
    case 'del':
      if (!overlay.remove(action.k, action.id, versionOf(action)) && action.ver !== undefined) {
        throw new SwarmError('not_found', `${KIND_TITLES[action.k]} ${action.id} not found`);
      }
      return;
    case 'retime':
      applyRetime(overlay, action);
      return;
    case 'trim':
      overlay.trimHistory(action.upTo);
      return;
    case 'replace':
      overlay.store(action.k, action.o).keepsTimes = true;
      return;
    default:
      assertNever(action, 'store action');
  }
}

function versionOf(action: { readonly ver?: number }): { readonly version?: number } {
  return action.ver === undefined ? {} : { version: action.ver };
}

function applyMerge(overlay: Overlay, { k: kind, o: object, f: fields }: MergeAction): void {
  const current = overlay.stored(kind, object.id);
  const values = object as unknown as Readonly<Record<string, unknown>>;
  const changes = Object.fromEntries(fields.map((field) => [field, values[field]]));
  overlay.store(kind, current === undefined ? object : deepFreeze(withFields(current, changes)));
}

function applyRetime(overlay: Overlay, { k: kind, id, t: changes }: RetimeAction): void {
  const current = overlay.stored(kind, id);
  if (current !== undefined) {
    overlay.store(kind, deepFreeze(changes.reduce<AnyObject>(withTimeChange, current)));
  }
}

function applySet(overlay: Overlay, action: SetAction): void {
  const current = overlay.stored(action.k, action.id);
  if (current === undefined) {
    throw new SwarmError('not_found', `${KIND_TITLES[action.k]} ${action.id} not found`);
  }
  if (action.ver !== undefined && action.ver !== current.version) {
    throw outOfSequence(action.k, action.id, action.ver, current.version);
  }
  assertWhen(action.k, current, action.when);
  const removed = Object.fromEntries((action.u ?? []).map((field) => [field, undefined]));
  overlay.store(action.k, deepFreeze(withFields(current, { ...action.f, ...removed })));
}

/** Commits the overlay to the state. Releases all old claims before acquiring any new ones. */
function commit(state: StoreState, overlay: Overlay, logIndex: number): StoreEvent[] {
  const events: StoreEvent[] = [];
  for (const { kind, id, base, next, keepsTimes } of overlay.changes()) {
    if (next === base && keepsTimes !== true) {
      continue;
    }
    if (next === undefined) {
      if (base !== undefined) {
        events.push({ kind, op: 'remove', id, old: base } as StoreEvent);
      }
      continue;
    }
    const stored = stamp(state, {
      kind,
      base,
      next,
      logIndex,
      nowMs: keepsTimes === true ? undefined : overlay.nowMs,
    });
    events.push(
      (base === undefined
        ? { kind, op: 'create', id, new: stored }
        : { kind, op: 'update', id, new: stored, old: base }) as StoreEvent,
    );
  }
  events.forEach((event) => state.releaseClaims(event.kind, event.old, event.new));
  for (const event of events) {
    state.acquireClaims(event.kind, event.old, event.new);
    state.replace(event.kind, event.id, event.new);
  }
  return events;
}

interface Stamp {
  readonly kind: Kind;
  readonly base: AnyObject | undefined;
  readonly next: AnyObject;
  readonly logIndex: number;
  /** Undefined keeps the object's times. */
  readonly nowMs: number | undefined;
}

function stamp(state: StoreState, { kind, base, next, logIndex, nowMs }: Stamp): AnyObject {
  const stored = { ...storedFormOf(next), version: logIndex, updatedAtMs: nowMs ?? next.updatedAtMs };
  stored.createdAtMs = base === undefined ? (nowMs ?? next.createdAtMs) : next.createdAtMs;
  if (kind === 'task' && (base === undefined || (base as Task).nodeId !== (stored as Task).nodeId)) {
    state.internTask(stored as Task);
  } else if (kind === 'service') {
    state.internService(stored as Service);
  }
  return currentFormOf(state.level, kind, deepFreeze(stored));
}
