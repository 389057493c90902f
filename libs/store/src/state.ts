import { isDeepEqual } from '@skep/kernel';
import type { AuditHead, Task } from '@skep/model';

import { HistoryLog } from './history-log.ts';
import { claimsOf, hasSameClaims, networkOfClaim } from './index-keys.ts';
import { Indexes } from './indexes.ts';
import { KINDS, type Kind, type ObjectOf } from './objects.ts';
import type { Owner } from './tx.ts';

export type AnyObject = ObjectOf[Kind];

export type ObjectTables = { readonly [K in Kind]: Map<string, ObjectOf[K]> };

function newObjectTables(): ObjectTables {
  return Object.fromEntries(KINDS.map((kind) => [kind, new Map()])) as unknown as ObjectTables;
}

/** The outcome of a recent entry, retained to deduplicate proposals. */
export interface RecentEntry {
  readonly id: string;
  readonly logIndex: number;
  readonly isOk: boolean;
}

/** The size of the deduplication window. */
export const RECENT_ENTRIES_MAX = 4096;

/** The replicated state and its indexes. Objects are immutable, and tables change only by applying entries. */
export class StoreState {
  logIndex = 0;
  readonly tables: ObjectTables = newObjectTables();
  readonly indexes = new Indexes();
  /** The tasks of each service that has been read since they last changed. Lists read them for every service. */
  readonly cachedTasks = new Map<string, readonly Task[]>();
  readonly claims = new Map<string, Owner>();
  readonly addressCounts = new Map<string, number>();
  readonly history = new HistoryLog();
  auditHead: AuditHead | undefined;
  readonly recent = new Map<string, RecentEntry>();
  #mirror: StateMirror | undefined;

  get(kind: Kind, id: string): AnyObject | undefined {
    return this.tables[kind].get(id);
  }

  /** Returns a shallow copy of the tables and indexes, without the history and the recent entries. */
  copyObjects(): StoreState {
    const copy = new StoreState();
    const fill = <T>(target: Map<string, T>, source: ReadonlyMap<string, T>): void =>
      source.forEach((value, key) => target.set(key, value));
    copy.logIndex = this.logIndex;
    KINDS.forEach((kind) => fill<AnyObject>(copy.tables[kind], this.tables[kind]));
    this.indexes.copyTo(copy.indexes);
    fill(copy.claims, this.claims);
    fill(copy.addressCounts, this.addressCounts);
    return copy;
  }

  /** Like {@link copyObjects}, but reuses the copy of the previous call, which becomes invalid. */
  mirrorObjects(): StoreState {
    this.#mirror ??= new StateMirror(this);
    return this.#mirror.catchUp();
  }

  /** Inserts or replaces an object, or deletes it if `next` is undefined. */
  replace(kind: Kind, id: string, next: AnyObject | undefined): void {
    const table = this.tables[kind] as Map<string, AnyObject>;
    const previous = table.get(id);
    if (kind === 'task') {
      this.cachedTasks.delete((previous as Task | undefined)?.serviceId ?? '');
      this.cachedTasks.delete((next as Task | undefined)?.serviceId ?? '');
    }
    this.indexes.move(kind, previous, next);
    this.#mirror?.changed(kind, id);
    if (next === undefined) {
      table.delete(id);
    } else {
      table.set(id, next);
    }
  }

  /** Releases the claims of an object's old version. Call it for an entire entry before {@link acquireClaims}. */
  releaseClaims(kind: Kind, previous: AnyObject | undefined, next: AnyObject | undefined): void {
    if (previous === undefined || (next !== undefined && hasSameClaims(kind, previous, next))) {
      return;
    }
    for (const claim of claimsOf(kind, previous)) {
      if (this.claims.get(claim)?.id === previous.id && this.claims.delete(claim)) {
        this.#countAddress(claim, -1);
      }
    }
  }

  acquireClaims(kind: Kind, previous: AnyObject | undefined, next: AnyObject | undefined): void {
    if (next === undefined || (previous !== undefined && hasSameClaims(kind, previous, next))) {
      return;
    }
    for (const claim of claimsOf(kind, next)) {
      this.claims.set(claim, { kind, id: next.id });
      this.#countAddress(claim, 1);
    }
  }

  remember(entry: RecentEntry): void {
    this.recent.set(entry.id, entry);
    if (this.recent.size > RECENT_ENTRIES_MAX) {
      const oldest = this.recent.keys().next();
      if (oldest.done !== true) {
        this.recent.delete(oldest.value);
      }
    }
  }

  /** Interns the values that a task shares with its service and node, so that many tasks hold one spec in memory. */
  internTask(task: Task): void {
    const service = this.tables.service.get(task.serviceId);
    if (service !== undefined) {
      task.serviceId = service.id;
      task.serviceName = task.serviceName === service.spec.name ? service.spec.name : task.serviceName;
      const isSame = service.specVersion === task.specVersion && isDeepEqual(service.spec.task, task.spec);
      task.spec = isSame ? service.spec.task : task.spec;
    }
    const node = task.nodeId === undefined ? undefined : this.tables.node.get(task.nodeId);
    if (node !== undefined) {
      task.nodeId = node.id;
    }
  }

  #countAddress(claim: string, step: 1 | -1): void {
    const networkId = networkOfClaim(claim);
    if (networkId === undefined) {
      return;
    }
    const count = (this.addressCounts.get(networkId) ?? 0) + step;
    if (count === 0) {
      this.addressCounts.delete(networkId);
    } else {
      this.addressCounts.set(networkId, count);
    }
  }
}

/** A copy of a state's objects that catches up on request, at the cost of the changes since the last request. */
class StateMirror {
  readonly #source: StoreState;
  #copy: StoreState | undefined;
  readonly #changed = new Map<string, { readonly kind: Kind; readonly id: string }>();

  constructor(source: StoreState) {
    this.#source = source;
  }

  changed(kind: Kind, id: string): void {
    if (this.#copy === undefined) {
      return;
    }
    this.#changed.set(`${kind}/${id}`, { kind, id });
    // A new copy is cheaper by now. This also frees a mirror that is no longer used.
    if (this.#changed.size > this.#source.claims.size + this.#source.tables.task.size) {
      this.#copy = undefined;
      this.#changed.clear();
    }
  }

  /** Returns the copy, which stays unchanged until the next call. */
  catchUp(): StoreState {
    const copy = (this.#copy ??= this.#source.copyObjects());
    const changes = Array.from(this.#changed.values(), ({ kind, id }) => ({
      kind,
      id,
      previous: copy.get(kind, id),
      next: this.#source.get(kind, id),
    }));
    this.#changed.clear();
    changes.forEach(({ kind, previous, next }) => copy.releaseClaims(kind, previous, next));
    for (const { kind, id, previous, next } of changes) {
      copy.acquireClaims(kind, previous, next);
      copy.replace(kind, id, next);
    }
    copy.logIndex = this.#source.logIndex;
    return copy;
  }
}
