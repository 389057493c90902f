import { SwarmError, decodeCbor, encodeCbor } from '@skep/kernel';
import { MANAGER_LEVEL, type HistoryRecord, type TaskStatus } from '@skep/model';

import { deepFreeze } from './freeze.ts';
import { formatOfLevel, levelOfFormat } from './migrations/stored-form.ts';
import { isKind, type Kind } from './objects.ts';
import type { TimeChange } from './retime.ts';
import type { AnyObject } from './state.ts';
import type { Scalar } from './tx.ts';

/** Maximum number of changes in one entry, as in Swarm. A larger plan is split. */
export const ENTRY_CHANGES_MAX = 200;

/** Maximum size of an encoded entry. */
export const ENTRY_BYTES_MAX = 1.5 * 1024 * 1024;

export interface PutAction {
  readonly op: 'put';
  readonly k: Kind;
  readonly o: AnyObject;
}

/** Sets the fields in `f` and unsets those in `u`, if the version `ver` and the conditions `when` match. */
export interface SetAction {
  readonly op: 'set';
  readonly k: Kind;
  readonly id: string;
  readonly f: Readonly<Record<string, unknown>>;
  readonly u?: readonly string[];
  readonly ver?: number;
  readonly when?: Readonly<Record<string, Scalar>>;
}

/** Unconditional upsert: adds the object, or copies the fields named in `f` to the existing one. */
export interface MergeAction {
  readonly op: 'merge';
  readonly k: Kind;
  readonly o: AnyObject;
  readonly f: readonly string[];
}

/** Advances a task's status. No-op if the task does not exist or is already in a later state. */
export interface StatusAction {
  readonly op: 'status';
  readonly k: 'task';
  readonly id: string;
  readonly s: TaskStatus;
}

/** Removes an object. No-op if it does not exist and `ver` is absent. */
export interface DeleteAction {
  readonly op: 'del';
  readonly k: Kind;
  readonly id: string;
  readonly ver?: number;
}

/** Corrects the times of an object. It cannot fail: an object or a time that has changed meanwhile is skipped. */
export interface RetimeAction {
  readonly op: 'retime';
  readonly k: Kind;
  readonly id: string;
  readonly t: readonly TimeChange[];
}

/** Drops history records up to a log index. */
export interface TrimAction {
  readonly op: 'trim';
  readonly k: 'history';
  readonly upTo: number;
}

/** Stores an object as it is, with its times. It prepares a migration. */
export interface ReplaceAction {
  readonly op: 'replace';
  readonly k: Kind;
  readonly o: AnyObject;
}

/** Runs the migrations up to a level. */
export interface MigrateAction {
  readonly op: 'migrate';
  readonly k: 'cluster';
  readonly level: number;
  /** The number of objects of merged kinds that were replaced after a log index. All others are dropped. */
  readonly aligned?: { readonly after: number; readonly count: number };
}

export type StoreAction =
  | PutAction
  | SetAction
  | MergeAction
  | StatusAction
  | DeleteAction
  | RetimeAction
  | TrimAction
  | ReplaceAction
  | MigrateAction;

/** One Raft proposal, applied atomically. */
export interface Entry {
  /** The level of the state for which the entry was planned. A state of another level rejects it. */
  readonly level: number;
  /** The proposal ID. An entry whose ID was already applied is a no-op. */
  readonly id: string;
  readonly requestId?: string;
  /** The proposer's time, used as the creation and update time of the changed objects. */
  readonly atMs: number;
  readonly actions: readonly StoreAction[];
  readonly history?: readonly HistoryRecord[];
}

type Wire = Record<string, unknown>;

/**
 * Encodes an entry as canonical CBOR. Values that several new objects share (the spec of the tasks of a service) are
 * written once.
 */
export function encodeEntry(entry: Entry): Uint8Array {
  const shared = new SharedValues(entry.actions);
  const wire: Wire = {
    v: formatOfLevel(entry.level),
    id: entry.id,
    atMs: entry.atMs,
    actions: entry.actions.map((action) => (action.op === 'put' ? shared.encodePut(action) : action)),
  };
  if (entry.requestId !== undefined) {
    wire['requestId'] = entry.requestId;
  }
  if (shared.values.length > 0) {
    wire['shared'] = shared.values;
  }
  if (entry.history !== undefined && entry.history.length > 0) {
    wire['history'] = entry.history;
  }
  const bytes = encodeCbor(wire);
  if (bytes.byteLength > ENTRY_BYTES_MAX) {
    throw new SwarmError(
      'too_large',
      `the change is ${String(bytes.byteLength)} bytes; the limit is ${String(ENTRY_BYTES_MAX)}`,
    );
  }
  return bytes;
}

/** Object-valued fields that occur in more than one put of an entry, by identity. */
class SharedValues {
  readonly values: unknown[] = [];
  readonly #counts = new Map<object, number>();
  readonly #indexes = new Map<object, number>();

  constructor(actions: Entry['actions']) {
    for (const action of actions) {
      if (action.op !== 'put') {
        continue;
      }
      for (const value of Object.values(action.o)) {
        if (isShareable(value)) {
          this.#counts.set(value, (this.#counts.get(value) ?? 0) + 1);
        }
      }
    }
  }

  encodePut(action: PutAction): Wire {
    const object: Wire = {};
    const refs: Record<string, number> = {};
    for (const [field, value] of Object.entries(action.o)) {
      if (isShareable(value) && (this.#counts.get(value) ?? 0) > 1) {
        refs[field] = this.#indexOf(value);
      } else {
        object[field] = value;
      }
    }
    return { op: 'put', k: action.k, o: object, ...(Object.keys(refs).length > 0 ? { r: refs } : {}) };
  }

  #indexOf(value: object): number {
    let index = this.#indexes.get(value);
    if (index === undefined) {
      index = this.values.length;
      this.values.push(value);
      this.#indexes.set(value, index);
    }
    return index;
  }
}

function isShareable(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !(value instanceof Uint8Array);
}

/**
 * Decodes an entry and checks its structure. The objects inside are not validated: only managers write entries, and
 * they validate external input.
 * @throws SwarmError `data_loss` if it is corrupt, `unimplemented` if its format is newer.
 */
export function decodeEntry(bytes: Uint8Array): Entry {
  const wire = asRecord(decodeCbor(bytes), 'entry');
  const level = levelOfFormat(wire['v']);
  if (level === undefined) {
    throw needsUpgrade(`has format ${String(wire['v'])}`);
  }
  const { id, atMs, actions, requestId, history } = wire;
  if (typeof id !== 'string' || typeof atMs !== 'number' || !Array.isArray(actions)) {
    throw corruptEntry('entry has no id, time or actions');
  }
  const shared = deepFreeze(Array.isArray(wire['shared']) ? (wire['shared'] as unknown[]) : []);
  return {
    level,
    id,
    atMs,
    actions: actions.map((action: unknown) => decodeAction(asRecord(action, 'action'), shared)),
    ...(typeof requestId === 'string' ? { requestId } : {}),
    ...(Array.isArray(history) ? { history: deepFreeze(history as HistoryRecord[]) } : {}),
  };
}

function decodeAction(wire: Wire, shared: readonly unknown[]): StoreAction {
  const { op, k } = wire;
  if (typeof op !== 'string' || typeof k !== 'string') {
    throw corruptEntry('action has no operation or kind');
  }
  if (op === 'trim' && k === 'history' && typeof wire['upTo'] === 'number') {
    return { op, k, upTo: wire['upTo'] };
  }
  if (op === 'migrate') {
    return decodeMigrate(wire);
  }
  if (!isKind(k) || !['put', 'replace', 'set', 'merge', 'status', 'del', 'retime'].includes(op)) {
    throw needsUpgrade(`has the unknown action ${k}.${op}`);
  }
  if (op === 'put' || op === 'replace') {
    return { op, k, o: decodePut(wire, shared) } as PutAction | ReplaceAction;
  }
  if (op === 'merge') {
    return { op, k, o: decodePut(wire, shared), f: Array.isArray(wire['f']) ? (wire['f'] as string[]) : [] };
  }
  return decodeChange(wire, op, k);
}

function decodeMigrate(wire: Wire): MigrateAction {
  const action = wire as unknown as MigrateAction;
  if (action.level > MANAGER_LEVEL) {
    throw needsUpgrade(`migrates the state to level ${String(action.level)}`);
  }
  return action;
}

function decodeChange(wire: Wire, op: string, k: Kind): StoreAction {
  const { id } = wire;
  if (typeof id !== 'string') {
    throw corruptEntry('action has no object ID');
  }
  if (op === 'status') {
    return { op, k: 'task', id, s: deepFreeze(asRecord(wire['s'], 'status')) as unknown as TaskStatus };
  }
  if (op === 'retime') {
    return { op, k, id, t: Array.isArray(wire['t']) ? (wire['t'] as TimeChange[]) : [] };
  }
  const ver = typeof wire['ver'] === 'number' ? { ver: wire['ver'] } : {};
  if (op === 'del') {
    return { op, k, id, ...ver };
  }
  return {
    op: 'set',
    k,
    id,
    f: deepFreeze(asRecord(wire['f'], 'fields')),
    ...(Array.isArray(wire['u']) ? { u: wire['u'] as string[] } : {}),
    ...ver,
    ...(wire['when'] === undefined
      ? {}
      : { when: asRecord(wire['when'], 'condition') as Record<string, Scalar> }),
  };
}

function decodePut(wire: Wire, shared: readonly unknown[]): AnyObject {
  const object = asRecord(wire['o'], 'object');
  for (const [field, index] of Object.entries(asRecord(wire['r'] ?? {}, 'references'))) {
    if (typeof index !== 'number' || index >= shared.length) {
      throw corruptEntry(`object refers to missing shared value ${String(index)}`);
    }
    object[field] = shared[index];
  }
  if (typeof object['id'] !== 'string') {
    throw corruptEntry('object has no id');
  }
  return deepFreeze(object) as unknown as AnyObject;
}

function asRecord(value: unknown, what: string): Wire {
  if (typeof value !== 'object' || value === null || Array.isArray(value) || value instanceof Uint8Array) {
    throw corruptEntry(`${what} is not a map`);
  }
  return value as Wire;
}

/** The manager must stop, because its state would diverge if it skipped the entry. */
function needsUpgrade(what: string): SwarmError {
  return new SwarmError('unimplemented', `log entry ${what}; upgrade this manager`);
}

function corruptEntry(what: string): SwarmError {
  return new SwarmError('data_loss', `log entry is corrupt: ${what}`);
}
