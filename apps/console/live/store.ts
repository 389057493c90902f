import {
  TOPICS,
  topicsFor,
  type DeltaFrame,
  type Op,
  type Row,
  type SnapFrame,
  type Topic,
  type WelcomeFrame,
} from './protocol.ts';
import type { RowTypes } from './rows.ts';

/**
 * The result of `ingest`. `resync` means that the frame does not follow the current state, and the client must resume.
 */
export type IngestResult = 'applied' | 'resync';

export interface Resume {
  readonly epoch: string;
  readonly rev: number;
}

/** A secondary index that groups the rows of `topic` by the string in `column`. */
export interface IndexDefinition {
  readonly name: string;
  readonly topic: Topic;
  readonly column: string;
}

export interface StoreOptions {
  readonly indexes: readonly IndexDefinition[];
  /** Schedules a commit for the next animation frame. */
  readonly schedule: (commit: () => void) => void;
}

const NO_ROWS: readonly Row[] = [];

export const REMOVED_ROWS_MAX = 1_000;

/** Rows with the same value in an indexed column. */
interface Group {
  readonly ids: Set<string>;
  /** Computed lazily, and invalidated on change. */
  rows: readonly Row[] | undefined;
}

function sameValue(a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) {
    return true;
  }
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) {
    return false;
  }
  return JSON.stringify(a) === JSON.stringify(b);
}

function sameRow(a: Row, b: Row): boolean {
  const keys = Object.keys(b);
  return Object.keys(a).length === keys.length && keys.every((key) => sameValue(a[key], b[key]));
}

/** A null column represents an absent field. */
function isPresent(value: unknown): boolean {
  return value !== null && value !== undefined;
}

/** Avoids copying rows without nulls, because thousands can arrive at once. */
function withoutNulls(columns: Row): Row {
  return Object.values(columns).every(isPresent)
    ? columns
    : Object.fromEntries(Object.entries(columns).filter(([, value]) => isPresent(value)));
}

function rowOf(columns: readonly string[], values: readonly unknown[]): Row {
  const row: Record<string, unknown> = {};
  columns.forEach((column, at) => {
    if (isPresent(values[at])) {
      row[column] = values[at];
    }
  });
  return row;
}

/**
 * The client-side replica of the cluster state: one map of rows per topic, in sync with one manager's applied state.
 *
 * Frames are staged and become visible atomically at the next commit. A component therefore never sees a partial log
 * entry, and renders at most once per animation frame. The keys for `subscribe` are `topic`, `topic/id`,
 * `index:name/value` and `rev`.
 */
export class LiveStore {
  readonly #options: StoreOptions;
  readonly #rows = new Map<Topic, Map<string, Row>>(TOPICS.map((topic) => [topic, new Map()]));
  /** The most recently removed rows by `topic/id`, oldest first. */
  readonly #removed = new Map<string, Row>();
  readonly #lists = new Map<Topic, readonly Row[]>();
  readonly #indexes = new Map<string, Map<string, Group>>();
  readonly #listeners = new Map<string, Set<() => void>>();
  readonly #dirty = new Set<string>();
  #queue: Op[] = [];
  #snapshot = new Map<Topic, Map<string, Row>>();
  #pendingTopics = new Set<Topic>();
  #epoch = '';
  #rev = -1;
  #committedRev = -1;
  #isLoaded = false;
  #isScheduled = false;

  constructor(options: StoreOptions) {
    this.#options = options;
    for (const index of options.indexes) {
      this.#indexes.set(index.name, new Map());
    }
  }

  /** The last received revision, from which the stream can resume. */
  get resume(): Resume | undefined {
    return this.#rev >= 0 && this.#pendingTopics.size === 0
      ? { epoch: this.#epoch, rev: this.#rev }
      : undefined;
  }

  /** The committed revision, which readers see. */
  get rev(): number {
    return this.#committedRev;
  }

  /** Whether a complete snapshot has been committed. */
  get isLoaded(): boolean {
    return this.#isLoaded;
  }

  /**
   * Starts a session. Unless it resumes, a full snapshot follows. Staged changes are committed first, because the
   * snapshot is diffed against the committed rows. An interrupted snapshot is discarded.
   */
  welcome(frame: WelcomeFrame): void {
    if (this.#pendingTopics.size > 0) {
      this.#queue = [];
      this.#rev = -1;
    } else if (!frame.resumed) {
      this.commit();
    }
    this.#snapshot = new Map();
    this.#pendingTopics = new Set(frame.resumed ? [] : topicsFor(frame.perms));
    this.#epoch = frame.epoch;
    if (!frame.resumed && this.#pendingTopics.size === 0) {
      this.#rev = frame.rev;
      this.#requestCommit();
    }
  }

  ingest(frame: SnapFrame | DeltaFrame): IngestResult {
    return frame.t === 'snap' ? this.#ingestSnapshot(frame) : this.#ingestDelta(frame);
  }

  /** Advances the resume point. A mark never skips a change, because deltas are sent before it. */
  mark(rev: number): IngestResult {
    if (this.#pendingTopics.size > 0 || rev < this.#rev) {
      return 'resync';
    }
    this.#rev = rev;
    this.#requestCommit();
    return 'applied';
  }

  #ingestSnapshot(frame: SnapFrame): IngestResult {
    if (!this.#pendingTopics.has(frame.topic)) {
      return 'resync';
    }
    const rows = this.#snapshot.get(frame.topic) ?? new Map<string, Row>();
    this.#snapshot.set(frame.topic, rows);
    for (const values of frame.rows) {
      const row = rowOf(frame.cols, values);
      rows.set(String(row['id']), row);
    }
    if (frame.last) {
      this.#pendingTopics.delete(frame.topic);
      this.#queue = this.#queue.concat(this.#diff(frame.topic, rows));
      this.#snapshot.delete(frame.topic);
    }
    this.#rev = frame.rev;
    if (this.#pendingTopics.size === 0) {
      this.#requestCommit();
    }
    return 'applied';
  }

  /**
   * Returns the ops that turn the committed rows into `desired`. Equal rows keep their identity, which avoids
   * rerenders.
   */
  #diff(topic: Topic, desired: ReadonlyMap<string, Row>): Op[] {
    const ops: Op[] = [];
    const existing = this.#table(topic);
    for (const [id, row] of desired) {
      const old = existing.get(id);
      if (old === undefined || !sameRow(old, row)) {
        ops.push([topic, '+', id, row]);
      }
    }
    for (const id of existing.keys()) {
      if (!desired.has(id)) {
        ops.push([topic, '-', id]);
      }
    }
    return ops;
  }

  #ingestDelta(frame: DeltaFrame): IngestResult {
    if (this.#pendingTopics.size > 0 || frame.prev !== this.#rev) {
      return 'resync';
    }
    this.#queue.push(...frame.ops);
    this.#rev = frame.rev;
    this.#requestCommit();
    return 'applied';
  }

  #requestCommit(): void {
    if (!this.#isScheduled) {
      this.#isScheduled = true;
      this.#options.schedule(() => {
        this.commit();
      });
    }
  }

  /** Applies the staged changes and notifies their subscribers. Does nothing while a snapshot is incomplete. */
  commit(): void {
    this.#isScheduled = false;
    if (this.#pendingTopics.size > 0 || this.#rev < 0) {
      return;
    }
    const ops = this.#queue;
    this.#queue = [];
    for (const op of ops) {
      this.#apply(op);
    }
    if (this.#committedRev !== this.#rev || !this.#isLoaded) {
      this.#isLoaded = true;
      this.#committedRev = this.#rev;
      this.#dirty.add('rev');
    }
    const keys = [...this.#dirty];
    this.#dirty.clear();
    const toNotify = new Set<() => void>();
    for (const key of keys) {
      this.#lists.delete(key as Topic);
      for (const listener of this.#listeners.get(key) ?? []) {
        toNotify.add(listener);
      }
    }
    for (const listener of toNotify) {
      listener();
    }
  }

  #apply(op: Op): void {
    const [topic, kind, id] = op;
    const table = this.#rows.get(topic);
    if (table === undefined) {
      return;
    }
    const old = table.get(id);
    if (kind === '-') {
      table.delete(id);
      this.#keepRemoved(`${topic}/${id}`, old);
      this.#touch(topic, id, old, undefined);
      return;
    }
    const columns = kind === '+' ? op[3] : { ...old, ...op[3] };
    const row = withoutNulls(columns['id'] === id ? columns : { ...columns, id });
    table.set(id, row);
    this.#touch(topic, id, old, row);
  }

  #keepRemoved(key: string, row: Row | undefined): void {
    if (row !== undefined) {
      this.#removed.set(key, row);
    }
    const [oldest] = this.#removed.keys();
    if (oldest !== undefined && this.#removed.size > REMOVED_ROWS_MAX) {
      this.#removed.delete(oldest);
    }
  }

  #touch(topic: Topic, id: string, old: Row | undefined, row: Row | undefined): void {
    this.#dirty.add(topic);
    this.#dirty.add(`${topic}/${id}`);
    for (const index of this.#options.indexes) {
      if (index.topic === topic) {
        this.#moveInIndex(index, id, old?.[index.column], row?.[index.column]);
      }
    }
  }

  #moveInIndex(index: IndexDefinition, id: string, from: unknown, to: unknown): void {
    const groups = this.#indexes.get(index.name);
    if (typeof from === 'string') {
      this.#dirty.add(`index:${index.name}/${from}`);
      const group = groups?.get(from);
      if (group !== undefined) {
        group.rows = undefined;
        if (from !== to && group.ids.delete(id) && group.ids.size === 0) {
          groups?.delete(from);
        }
      }
    }
    if (typeof to === 'string') {
      this.#dirty.add(`index:${index.name}/${to}`);
      const group = groups?.get(to) ?? { ids: new Set<string>(), rows: undefined };
      group.ids.add(id);
      group.rows = undefined;
      groups?.set(to, group);
    }
  }

  #table(topic: Topic): ReadonlyMap<string, Row> {
    return this.#rows.get(topic) ?? new Map<string, Row>();
  }

  get<T extends Topic>(topic: T, id: string): RowTypes[T] | undefined {
    return this.#table(topic).get(id) as RowTypes[T] | undefined;
  }

  /** Returns the last state of a row that was removed recently. */
  getRemoved(topic: Topic, id: string): Row | undefined {
    return this.#removed.get(`${topic}/${id}`);
  }

  /** Returns all rows of a topic. The array is stable until a row changes. */
  list(topic: Topic): readonly Row[] {
    let list = this.#lists.get(topic);
    if (list === undefined) {
      list = [...this.#table(topic).values()];
      this.#lists.set(topic, list);
    }
    return list;
  }

  /** Returns the rows of one index entry. The array is stable until a row changes. */
  indexed(name: string, value: string): readonly Row[] {
    const group = this.#indexes.get(name)?.get(value);
    if (group === undefined) {
      return NO_ROWS;
    }
    if (group.rows === undefined) {
      const index = this.#options.indexes.find((definition) => definition.name === name);
      const table = index === undefined ? undefined : this.#table(index.topic);
      group.rows = [...group.ids].map((id) => table?.get(id)).filter((row) => row !== undefined);
    }
    return group.rows;
  }

  subscribe(key: string, listener: () => void): () => void {
    const listeners = this.#listeners.get(key) ?? new Set();
    this.#listeners.set(key, listeners);
    listeners.add(listener);
    return () => {
      listeners.delete(listener);
      if (listeners.size === 0) {
        this.#listeners.delete(key);
      }
    };
  }
}
