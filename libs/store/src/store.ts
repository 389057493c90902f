import { assert, runSteps, type Steps } from '@skep/kernel';
import { MANAGER_LEVEL, type AuditHead, type HistoryEntry } from '@skep/model';

import { applyEntry, type AppliedEntry } from './apply.ts';
import { StateDigest, digestTables } from './digest.ts';
import { decodeEntry, type Entry } from './entry.ts';
import { MIGRATE, planMigration } from './migrations/plan-migration.ts';
import { Overlay } from './overlay.ts';
import { compileActions, type Planned } from './plan.ts';
import { StateView } from './read-view.ts';
import { captureState, joinParts, restoreState, type StateImage } from './snapshot.ts';
import { StoreState } from './state.ts';
import type { ReadTx, WriteTx } from './tx.ts';
import { WatchRing, type Subscription, type WatchOptions } from './watch.ts';

/** This many objects take a few milliseconds to hash. */
const DIGEST_BACKLOG_MAX = 100;

/**
 * The replicated state machine of one manager. It is synchronous and deterministic: stores that applied the same
 * entries at the same indexes have the same {@link digest}, even across snapshots.
 */
export class Store {
  #state = new StoreState();
  #view = new StateView(this.#state);
  readonly #digest = new StateDigest();
  readonly #ring = new WatchRing(0);
  readonly #listeners = new Set<(applied: AppliedEntry) => void>();
  readonly #restoreListeners = new Set<() => void>();

  get logIndex(): number {
    return this.#state.logIndex;
  }

  /** Whether the state has this version's level. Until then, it is stored in the form of the previous release. */
  get isMigrated(): boolean {
    return this.#state.level === MANAGER_LEVEL;
  }

  /** Returns a view of the applied state. It is valid until the next entry is applied, so use it synchronously. */
  view(): ReadTx {
    return this.#view;
  }

  /** History records not yet trimmed whose log index is greater than `afterIndex`, in order. */
  historyAfter(afterIndex: number, limit = 1000): HistoryEntry[] {
    return this.#state.history.after(afterIndex, limit);
  }

  /** Returns the newest entry of the audit log's hash chain, or undefined while no chain is started. */
  auditHead(): AuditHead | undefined {
    return this.#state.auditHead;
  }

  /** Runs `fn` in a copy-on-write transaction and returns the resulting actions. The state does not change. */
  plan<T>(fn: (tx: WriteTx) => T, options: { readonly nowMs: number }): Planned<T> {
    const overlay = new Overlay(this.#state, options.nowMs);
    const value = fn(overlay);
    const { level } = this.#state;
    return { value, actions: compileActions(overlay), history: overlay.records, nowMs: options.nowMs, level };
  }

  /** Plans the entries that migrate the state. Propose each one after the one before it was applied. */
  planMigration({ nowMs }: { readonly nowMs: number }): Planned<void>[] {
    const { level } = this.#state;
    return this.isMigrated
      ? []
      : planMigration(this.#state).map((actions) => ({
          value: undefined,
          actions,
          history: [],
          nowMs,
          level,
        }));
  }

  /** Migrates a store that belongs to no Raft group, such as the state of a backup. */
  migrateAlone({ nowMs }: { readonly nowMs: number }): void {
    if (!this.isMigrated) {
      const entry = { id: 'migration', level: this.#state.level, atMs: nowMs, actions: [MIGRATE] };
      const { error } = this.apply(entry, this.logIndex + 1);
      assert(error === undefined, `failed to migrate the state: ${String(error?.message)}`);
    }
  }

  /**
   * Applies a committed log entry. A failed precondition is returned in the result and is the same on every manager. An
   * exception is fatal for this manager.
   * @throws SwarmError `data_loss` if the entry is corrupt, `unimplemented` if it needs a newer manager.
   */
  apply(entry: Uint8Array | Entry, logIndex: number): AppliedEntry {
    assert(logIndex > this.#state.logIndex, `log index ${String(logIndex)} is applied already`);
    const decoded = entry instanceof Uint8Array ? decodeEntry(entry) : entry;
    return this.#publish(applyEntry(this.#state, decoded, logIndex));
  }

  /** Advances past a log entry without a store payload: a new leader's no-op, or a membership change. */
  skip(logIndex: number): AppliedEntry {
    assert(logIndex > this.#state.logIndex, `log index ${String(logIndex)} is applied already`);
    this.#state.logIndex = logIndex;
    return this.#publish({ logIndex, entryId: '', events: [], history: [] });
  }

  /** Calls `listener` after each applied entry, even a rejected or empty one. Returns an unsubscribe function. */
  onApplied(listener: (applied: AppliedEntry) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Calls `listener` after a snapshot has replaced the state. Returns an unsubscribe function. */
  onRestored(listener: () => void): () => void {
    this.#restoreListeners.add(listener);
    return () => this.#restoreListeners.delete(listener);
  }

  /** Subscribes to the entries that are applied from now on. All watchers share one bounded buffer. */
  watch(options: WatchOptions = {}): Subscription {
    return this.#ring.subscribe(options);
  }

  get bufferedEntries(): number {
    return this.#ring.size;
  }

  /** Captures the state for incremental encoding. */
  capture(): StateImage {
    return captureState(this.#state);
  }

  /** Encodes the entire state. Equal states give equal bytes. */
  snapshot(): Uint8Array {
    return joinParts(this.capture().parts());
  }

  /**
   * Replaces the state with a snapshot. All watchers must then resync.
   * @throws SwarmError `data_loss` if it is corrupt; the state is then unchanged.
   */
  restore(bytes: Uint8Array): void {
    runSteps(this.restoreInSteps(bytes));
  }

  /** Like {@link restore}. The last step replaces the state. */
  *restoreInSteps(bytes: Uint8Array): Steps<void> {
    this.#state = yield* restoreState(bytes);
    this.#view = new StateView(this.#state);
    this.#digest.reset(this.#state);
    this.#ring.reset(this.#state.logIndex);
    this.#restoreListeners.forEach((listener) => listener());
  }

  /** Returns a digest for comparing managers. Its cost is proportional to the changes since the last call. */
  digest(): string {
    return this.#digest.value(this.#state);
  }

  /** Does one of `steps` equal parts of the work of the next {@link digest}, unless little is left. */
  prepareDigest(steps: number): void {
    const excess = this.#digest.backlog - DIGEST_BACKLOG_MAX;
    if (excess > 0) {
      this.#digest.advance(this.#state, Math.ceil(excess / steps));
    }
  }

  /** Computes a full digest of each table, to find which one differs when {@link digest} does. */
  tableDigests(): Readonly<Record<string, string>> {
    return digestTables(this.#state);
  }

  #publish(applied: AppliedEntry): AppliedEntry {
    this.#digest.markDirty(applied.events);
    this.#ring.append(applied);
    this.#listeners.forEach((listener) => listener(applied));
    return applied;
  }
}
