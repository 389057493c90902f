import { SwarmError, isDeepEqual } from '@skep/kernel';
import {
  TASK_STATE_ORDER,
  isTerminalState,
  type HistoryRecord,
  type Task,
  type TaskStatus,
} from '@skep/model';

import { claimConflict } from './claim-conflict.ts';
import type { RetimeAction } from './entry.ts';
import { deepFreeze } from './freeze.ts';
import { claimsOf, hasSameClaims, networkOfClaim } from './index-keys.ts';
import { LayeredView } from './layered-view.ts';
import { currentFormOf, storedFormOf } from './migrations/stored-form.ts';
import { KIND_TITLES, nameOf, type Kind, type ObjectOf } from './objects.ts';
import { projectOf, withProject } from './ownership.ts';
import type { AnyObject, StoreState } from './state.ts';
import type { NewObject, PatchFields, PatchOptions, Scalar, WriteTx } from './tx.ts';

/** An overlay's pending change to one object. */
export interface PendingChange {
  readonly kind: Kind;
  readonly id: string;
  /** The stored object. Undefined if the overlay created it. */
  readonly base: AnyObject | undefined;
  /** The object in the overlay. Undefined if the overlay removed it. */
  next: AnyObject | undefined;
  /** Set if the change requires the object to still have this version. */
  version?: number;
  when?: Record<string, Scalar>;
  /** The status was changed with `setTaskStatus`, not patched as a field. */
  isStatusChange?: boolean;
  /** The object is converted or copied, not changed, so it keeps its creation and update time. */
  keepsTimes?: boolean;
}

const changeKey = (kind: Kind, id: string): string => `${kind}/${id}`;

/**
 * Copy-on-write transaction over the stored state. Reads see its changes, and the state is not modified. Both planning
 * and applying use one, which makes an entry atomic.
 */
export class Overlay extends LayeredView<PendingChange> implements WriteTx {
  readonly nowMs: number;
  readonly records: HistoryRecord[] = [];
  readonly retimes: RetimeAction[] = [];
  readonly scratch = new Map<symbol, unknown>();
  trimUpTo: number | undefined;
  readonly #changes = new Map<string, PendingChange>();
  readonly #addressCounts = new Map<string, number>();
  /** The nodes whose tasks differ from the stored ones. */
  readonly #changedNodeIds = new Set<string>();

  constructor(state: StoreState, nowMs: number) {
    super(state);
    this.nowMs = nowMs;
  }

  get logIndex(): number {
    return this.state.logIndex;
  }

  /** Returns the pending changes, in the order in which the objects were first changed. */
  changes(): Iterable<PendingChange> {
    return this.#changes.values();
  }

  count(kind: Kind): number {
    let count = this.state.tables[kind].size;
    for (const { base, next } of this.overridesOf(kind)?.values() ?? []) {
      count += (next === undefined ? 0 : 1) - (base === undefined ? 0 : 1);
    }
    return count;
  }

  countAddresses(networkId: string): number {
    return (this.state.addressCounts.get(networkId) ?? 0) + (this.#addressCounts.get(networkId) ?? 0);
  }

  summarizeNode<T>(nodeId: string, summarize: (tasks: readonly Task[]) => T): T {
    return this.#changedNodeIds.has(nodeId)
      ? summarize(this.tasksByNode(nodeId))
      : this.state.summarizeNode(nodeId, summarize, () => this.tasksByNode(nodeId));
  }

  create<K extends Kind>(kind: K, object: NewObject<ObjectOf[K]>): ObjectOf[K] {
    const next = deepFreeze({
      ...object,
      version: 0,
      createdAtMs: this.nowMs,
      updatedAtMs: this.nowMs,
    }) as unknown as ObjectOf[K];
    if (this.get(kind, next.id) !== undefined) {
      throw new SwarmError('already_exists', `${KIND_TITLES[kind]} ${next.id} already exists`);
    }
    this.put(kind, next);
    return next;
  }

  update<K extends Kind>(kind: K, object: ObjectOf[K]): ObjectOf[K] {
    const current = this.#existing(kind, object.id);
    if (current.version !== object.version) {
      throw outOfSequence(kind, object.id, object.version, current.version);
    }
    const next = deepFreeze({ ...object, createdAtMs: current.createdAtMs, updatedAtMs: this.nowMs });
    const change = this.put(kind, next);
    if (change.base !== undefined) {
      change.version = change.base.version;
    }
    return next;
  }

  patch<K extends Kind>(
    kind: K,
    id: string,
    fields: PatchFields<ObjectOf[K]>,
    options: PatchOptions = {},
  ): ObjectOf[K] {
    const current = this.#existing(kind, id);
    assertWhen(kind, current, options.when);
    const next = withFields(current, fields as Readonly<Record<string, unknown>>);
    if (next !== current) {
      const change = this.put(kind, deepFreeze({ ...next, updatedAtMs: this.nowMs }));
      if (options.when !== undefined) {
        change.when = { ...change.when, ...options.when };
      }
    }
    return this.get(kind, id) ?? current;
  }

  setTaskStatus(taskId: string, status: TaskStatus): boolean {
    const task = this.stored('task', taskId);
    if (task === undefined) {
      return false;
    }
    const step = TASK_STATE_ORDER[status.state] - TASK_STATE_ORDER[task.status.state];
    if (step < 0 || (step === 0 && isDeepEqual(status, task.status))) {
      return false;
    }
    const next: Task = { ...task, status, updatedAtMs: this.nowMs };
    if (status.state === 'running' && task.startedAtMs === undefined) {
      next.startedAtMs = this.nowMs;
    }
    if (isTerminalState(status.state) && task.endedAtMs === undefined) {
      next.endedAtMs = this.nowMs;
    }
    this.store('task', deepFreeze(next)).isStatusChange = true;
    return true;
  }

  remove(kind: Kind, id: string, options: { readonly version?: number } = {}): boolean {
    const current: AnyObject | undefined = this.get(kind, id);
    if (current === undefined) {
      return false;
    }
    if (options.version !== undefined && options.version !== current.version) {
      throw outOfSequence(kind, id, options.version, current.version);
    }
    const change = this.#changeOf(kind, id);
    this.#moveIndexes(kind, current, undefined);
    change.next = undefined;
    if (options.version !== undefined) {
      change.version = options.version;
    }
    return true;
  }

  retime(kind: Kind, id: string, changes: RetimeAction['t']): void {
    this.retimes.push({ op: 'retime', k: kind, id, t: changes });
  }

  record(record: HistoryRecord): void {
    this.records.push(deepFreeze(withProject(this, record)));
  }

  trimHistory(upToLogIndex: number): void {
    this.trimUpTo = Math.max(this.trimUpTo ?? 0, upToLogIndex);
  }

  detach(): void {
    this.state = this.state.copyObjects();
  }

  /** Returns an object in the form of the state's level, which is the form that actions change. */
  stored<K extends Kind>(kind: K, id: string): ObjectOf[K] | undefined {
    const object = this.get(kind, id);
    return object && storedFormOf(object);
  }

  /** Like {@link put}, for an object in the form of the state's level. */
  store(kind: Kind, object: AnyObject): PendingChange {
    return this.put(kind, currentFormOf(this.state.level, kind, object));
  }

  /** Stores an object as is. It must already be frozen. */
  put(kind: Kind, next: AnyObject): PendingChange {
    const current: AnyObject | undefined = this.get(kind, next.id);
    this.#assertClaims(kind, current, next);
    const change = this.#changeOf(kind, next.id);
    this.#moveIndexes(kind, current, next);
    change.next = next;
    return change;
  }

  #existing<K extends Kind>(kind: K, id: string): ObjectOf[K] {
    const object = this.get(kind, id);
    if (object === undefined) {
      throw new SwarmError('not_found', `${KIND_TITLES[kind]} ${id} not found`);
    }
    return object;
  }

  #changeOf(kind: Kind, id: string): PendingChange {
    const key = changeKey(kind, id);
    let change = this.#changes.get(key);
    if (change === undefined) {
      const base = this.state.get(kind, id);
      change = { kind, id, base, next: base };
      this.#changes.set(key, change);
      this.addOverride(kind, id, change);
    }
    return change;
  }

  #assertClaims(kind: Kind, current: AnyObject | undefined, next: AnyObject): void {
    if (current !== undefined && hasSameClaims(kind, current, next)) {
      return;
    }
    for (const claim of claimsOf(kind, next)) {
      const owner = this.ownerOf(claim);
      if (owner !== undefined && (owner.id !== next.id || owner.kind !== kind)) {
        const holder = this.get(owner.kind, owner.id);
        const isForeign =
          holder !== undefined && projectOf(this, nameOf(holder)) !== projectOf(this, nameOf(next));
        throw claimConflict(
          claim,
          { kind, object: next },
          isForeign && claim.startsWith('port/') ? undefined : holder,
        );
      }
    }
  }

  #moveIndexes(kind: Kind, current: AnyObject | undefined, next: AnyObject | undefined): void {
    this.indexes.move(kind, current, next);
    if (kind === 'task') {
      this.#changedNodeIds.add((current as Task | undefined)?.nodeId ?? '');
      this.#changedNodeIds.add((next as Task | undefined)?.nodeId ?? '');
    }
    if (current !== undefined && next !== undefined && hasSameClaims(kind, current, next)) {
      return;
    }
    for (const claim of current === undefined ? [] : claimsOf(kind, current)) {
      this.claims.set(claim, undefined);
      this.#countAddress(claim, -1);
    }
    for (const claim of next === undefined ? [] : claimsOf(kind, next)) {
      this.claims.set(claim, { kind, id: next?.id ?? '' });
      this.#countAddress(claim, 1);
    }
  }

  #countAddress(claim: string, step: 1 | -1): void {
    const networkId = networkOfClaim(claim);
    if (networkId !== undefined) {
      this.#addressCounts.set(networkId, (this.#addressCounts.get(networkId) ?? 0) + step);
    }
  }
}

/** Builds Swarm's error for an update that is based on a stale version. */
export function outOfSequence(kind: Kind, id: string, expected: number, found: number): SwarmError {
  return new SwarmError('version_conflict', 'update out of sequence', {
    details: { kind, id, expectedVersion: expected, currentVersion: found },
  });
}

/** Checks the conditions of a patch. @throws SwarmError `version_conflict`. */
export function assertWhen(
  kind: Kind,
  current: AnyObject,
  when: Readonly<Record<string, Scalar>> | undefined,
): void {
  for (const [field, expected] of Object.entries(when ?? {})) {
    const actual = (current as unknown as Readonly<Record<string, unknown>>)[field] ?? null;
    if (actual !== expected) {
      throw new SwarmError('version_conflict', 'update out of sequence', {
        details: { kind, id: current.id, field },
      });
    }
  }
}

/** Returns `object` with `fields` set, or the same object if nothing changes. */
export function withFields<T extends AnyObject>(object: T, fields: Readonly<Record<string, unknown>>): T {
  let next: Record<string, unknown> | undefined;
  const source = object as unknown as Readonly<Record<string, unknown>>;
  for (const [field, value] of Object.entries(fields)) {
    if (isDeepEqual(source[field], value)) {
      continue;
    }
    next ??= { ...source };
    if (value === undefined) {
      Reflect.deleteProperty(next, field);
    } else {
      next[field] = value;
    }
  }
  return next === undefined ? object : (next as unknown as T);
}
