import { isDeepEqual } from '@skep/kernel';
import { MANAGER_LEVEL, type AuditHead, type Service, type ServiceSpec, type Task } from '@skep/model';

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

/** Saves what an entry is about to replace. */
export interface StateObserver {
  beforeObjectChange(kind: Kind, id: string): void;
  beforeClaimChange(claim: string): void;
}

interface NodeSummary {
  readonly summarize: unknown;
  readonly value: unknown;
}

/** The size of the deduplication window. */
export const RECENT_ENTRIES_MAX = 4096;

/** The replicated state and its indexes. Objects are immutable, and tables change only by applying entries. */
export class StoreState {
  logIndex = 0;
  /** The level of the stored form. It rises with a migration. The tables always hold today's form. */
  level = MANAGER_LEVEL;
  readonly tables: ObjectTables = newObjectTables();
  readonly indexes = new Indexes();
  /** The tasks of each service that has been read since they last changed. Lists read them for every service. */
  readonly cachedTasks = new Map<string, readonly Task[]>();
  readonly claims = new Map<string, Owner>();
  readonly addressCounts = new Map<string, number>();
  readonly history = new HistoryLog();
  auditHead: AuditHead | undefined;
  readonly recent = new Map<string, RecentEntry>();
  readonly observers = new Set<StateObserver>();
  readonly #nodeSummaries = new Map<string, NodeSummary>();

  get(kind: Kind, id: string): AnyObject | undefined {
    return this.tables[kind].get(id);
  }

  /** Returns a shallow copy of the tables and indexes, without the history and the recent entries. */
  copyObjects(): StoreState {
    const copy = new StoreState();
    const fill = <T>(target: Map<string, T>, source: ReadonlyMap<string, T>): void =>
      source.forEach((value, key) => target.set(key, value));
    copy.logIndex = this.logIndex;
    copy.level = this.level;
    KINDS.forEach((kind) => fill<AnyObject>(copy.tables[kind], this.tables[kind]));
    this.indexes.copyTo(copy.indexes);
    fill(copy.claims, this.claims);
    fill(copy.addressCounts, this.addressCounts);
    return copy;
  }

  /** Inserts or replaces an object, or deletes it if `next` is undefined. */
  replace(kind: Kind, id: string, next: AnyObject | undefined): void {
    const table = this.tables[kind] as Map<string, AnyObject>;
    const previous = table.get(id);
    if (kind === 'task') {
      this.#invalidate(previous as Task | undefined);
      this.#invalidate(next as Task | undefined);
    }
    this.indexes.move(kind, previous, next);
    this.observers.forEach((observer) => observer.beforeObjectChange(kind, id));
    if (next === undefined) {
      table.delete(id);
    } else {
      table.set(id, next);
    }
  }

  /** Returns the cached result of `summarize` for a node, or computes it from the tasks that `read` returns. */
  summarizeNode<T>(nodeId: string, summarize: (tasks: readonly Task[]) => T, read: () => readonly Task[]): T {
    const cached = this.#nodeSummaries.get(nodeId);
    if (cached?.summarize === summarize) {
      return cached.value as T;
    }
    const tasks = read();
    const value = summarize(tasks);
    // No change of a task would remove the entry of an empty node.
    if (tasks.length > 0) {
      this.#nodeSummaries.set(nodeId, { summarize, value });
    }
    return value;
  }

  /** Releases the claims of an object's old version. Call it for an entire entry before {@link acquireClaims}. */
  releaseClaims(kind: Kind, previous: AnyObject | undefined, next: AnyObject | undefined): void {
    if (previous === undefined || (next !== undefined && hasSameClaims(kind, previous, next))) {
      return;
    }
    for (const claim of claimsOf(kind, previous)) {
      if (this.claims.get(claim)?.id === previous.id) {
        this.observers.forEach((observer) => observer.beforeClaimChange(claim));
        this.claims.delete(claim);
        this.#countAddress(claim, -1);
      }
    }
  }

  acquireClaims(kind: Kind, previous: AnyObject | undefined, next: AnyObject | undefined): void {
    if (next === undefined || (previous !== undefined && hasSameClaims(kind, previous, next))) {
      return;
    }
    const owner = { kind, id: next.id };
    for (const claim of claimsOf(kind, next)) {
      this.observers.forEach((observer) => observer.beforeClaimChange(claim));
      this.claims.set(claim, owner);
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

  /** Makes the earlier specs of a service share the objects that its stored version, and thus its old tasks, hold. */
  internService(service: Service): void {
    const stored = this.tables.service.get(service.id);
    const known = [stored?.spec, stored?.previousSpec, stored?.lastGood?.spec, stored?.priorGood?.spec];
    const intern = (spec: ServiceSpec): ServiceSpec => {
      const same = known.find((each) => isDeepEqual(each, spec)) ?? spec;
      known.push(same);
      return same;
    };
    if (service.previousSpec !== undefined && service.previousSpec !== stored?.previousSpec) {
      service.previousSpec = intern(service.previousSpec);
    }
    for (const field of ['lastGood', 'priorGood'] as const) {
      const revision = service[field];
      if (revision !== undefined && revision !== stored?.[field]) {
        service[field] = { ...revision, spec: intern(revision.spec) };
      }
    }
  }

  #invalidate(task: Task | undefined): void {
    if (task !== undefined) {
      this.cachedTasks.delete(task.serviceId);
      this.#nodeSummaries.delete(task.nodeId ?? '');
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
