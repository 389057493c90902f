import { Mutex, limitConcurrency } from '@skep/io/concurrency';
import { processTimers } from '@skep/io/timers';
import { SwarmError, errorMessage, type Clock, type Timers } from '@skep/kernel';
import { assertAllowedBeforeMigration } from '@skep/orchestrator/admin/upgrades/cluster-version';
import {
  Store,
  encodeEntry,
  toEntries,
  toEntry,
  type AppliedEntry,
  type Entry,
  type Planned,
  type WriteTx,
} from '@skep/store';
import type { Logger } from 'pino';

import type { CommittedEntry, RaftHandle } from '../driver/raft-handle.ts';
import { ApplyQueue } from './apply-queue.ts';
import { withAdmission, withHistory, type UpdateContext, type UpdateResult } from './state-access.ts';

/** Maximum attempts of a change that conflicts with concurrent changes. */
const ATTEMPTS_MAX = 12;
const DEFAULT_TIMEOUT_MS = 10_000;

/** The part of {@link RaftHandle} that replication needs. */
export type ReplicationPort = Pick<
  RaftHandle,
  'propose' | 'onCommitted' | 'applied' | 'snapshotNeeded' | 'status'
>;

export interface ReplicaOptions {
  readonly raft: ReplicationPort;
  readonly clock: Clock;
  /** Defaults to the process timers. */
  readonly timers?: Timers;
  readonly newId: () => string;
  readonly log: Logger;
  /** Returns the only term in which a request's changes may be proposed. Undefined allows any term. */
  readonly termOf?: (requestId: string) => number | undefined;
  /** Called after some entries were applied, with the term of the last. */
  readonly onBatch: (term: number | undefined) => void;
  /** Called when an entry cannot be applied. The process must exit. */
  readonly onFatal: (error: unknown) => void;
}

interface PendingEntry {
  readonly resolve: (applied: AppliedEntry) => void;
  readonly reject: (error: unknown) => void;
}

type Attempt<T> =
  | { readonly result: UpdateResult<T>; readonly error?: undefined }
  | { readonly result: undefined; readonly error: SwarmError };

interface Waiter {
  readonly rev: number;
  readonly resolve: () => void;
}

/**
 * The replicated state machine: applies committed entries to the store, and proposes changes as entries.
 *
 * Updates use optimistic concurrency. Each is planned on the applied state and proposed immediately. If an object that
 * it depends on has changed, the entry is rejected when it is applied, and the update is retried. Updates of different
 * objects therefore never wait for each other, and Raft can batch their writes.
 */
export class Replica {
  readonly store = new Store();
  readonly #options: ReplicaOptions;
  readonly #pending = new Map<string, PendingEntry>();
  #waiters: Waiter[] = [];
  readonly #retries = new Mutex();
  readonly #placements = limitConcurrency(1);

  constructor(options: ReplicaOptions) {
    this.#options = options;
    const committed = new ApplyQueue({
      clock: options.clock,
      timers: options.timers ?? processTimers,
      restore: (snapshot) => {
        this.#restore(snapshot);
      },
      apply: (entry) => {
        this.#apply(entry);
      },
      onSliceApplied: (term) => {
        this.#onSliceApplied(term);
      },
      onError: (error) => {
        const fields = { err: errorMessage(error), logIndex: this.appliedRev };
        options.log.fatal(fields, 'failed to apply a log entry');
        options.onFatal(error);
      },
    });
    options.raft.onCommitted((batch) => {
      committed.add(batch);
    });
    options.raft.snapshotNeeded((logIndex) => this.#snapshot(logIndex));
  }

  get appliedRev(): number {
    return this.store.logIndex;
  }

  /** Plans a change, proposes it, and resolves when it is applied locally. See `ChangesState.update`. */
  async update<T>(context: UpdateContext<T>, fn: (tx: WriteTx) => T): Promise<UpdateResult<T>> {
    if (context.placesTasks === true) {
      return this.#placements(() => this.update({ ...context, placesTasks: false }, fn));
    }
    const first = await this.#attempt(context, fn);
    if (first.result !== undefined) {
      return first.result;
    }
    const deadlineMs = this.#options.clock.monotonicMs() + (context.timeoutMs ?? DEFAULT_TIMEOUT_MS);
    // Retries are serialized, so that one of the conflicting updates succeeds in each round.
    return this.#retries.run(() => this.#retry(context, fn, deadlineMs));
  }

  async #retry<T>(
    context: UpdateContext<T>,
    fn: (tx: WriteTx) => T,
    deadlineMs: number,
  ): Promise<UpdateResult<T>> {
    for (let attempt = 2; ; attempt += 1) {
      if (this.#options.clock.monotonicMs() >= deadlineMs) {
        throw new SwarmError(
          'deadline_exceeded',
          'the change conflicted with other changes and was not applied; try again',
        );
      }
      const { result, error } = await this.#attempt(context, fn);
      if (result !== undefined) {
        return result;
      }
      if (attempt >= ATTEMPTS_MAX) {
        throw error;
      }
      this.#options.log.debug(
        { requestId: context.requestId, attempt, code: error.code, err: error.message },
        'change conflicted with another change; retrying',
      );
    }
  }

  async #attempt<T>(context: UpdateContext<T>, fn: (tx: WriteTx) => T): Promise<Attempt<T>> {
    const planned = this.plan(context, withAdmission(fn));
    if (planned.actions.length === 0 && planned.history.length === 0) {
      return { result: { value: planned.value, rev: this.appliedRev } };
    }
    const entry = toEntry(planned, { newId: this.#options.newId, requestId: context.requestId });
    // A proposal cannot be withdrawn, so each gets the full timeout. A shorter wait would leave its outcome unknown.
    const applied = await this.propose(entry, context.timeoutMs ?? DEFAULT_TIMEOUT_MS, context.term);
    return applied.error === undefined
      ? { result: { value: planned.value, rev: applied.logIndex } }
      : { result: undefined, error: applied.error };
  }

  /**
   * Like {@link update}, for many independent changes (status reports, control loops). It may use several entries.
   * Entries that conflict are dropped, and the caller's next pass sees that.
   */
  async updateInBatches<T>(context: UpdateContext<T>, fn: (tx: WriteTx) => T): Promise<UpdateResult<T>> {
    if (context.placesTasks === true) {
      return this.#placements(() => this.updateInBatches({ ...context, placesTasks: false }, fn));
    }
    const planned = this.plan(context, fn);
    const entries = toEntries(planned, { newId: this.#options.newId, requestId: context.requestId });
    const applied = await Promise.all(
      entries.map((entry) => this.propose(entry, context.timeoutMs ?? DEFAULT_TIMEOUT_MS)),
    );
    for (const { error } of applied) {
      if (error !== undefined) {
        this.#options.log.debug(
          { requestId: context.requestId, err: error.message },
          'a batch of changes conflicted with another change',
        );
      }
    }
    const rev = applied.reduce((last, { logIndex }) => Math.max(last, logIndex), this.appliedRev);
    return { value: planned.value, rev };
  }

  /** Plans a change without proposing it. Includes the history records of `fn` and of the context. */
  plan<T>(context: UpdateContext<T>, fn: (tx: WriteTx) => T): Planned<T> {
    const planned = this.store.plan(withHistory(context, fn), { nowMs: this.#options.clock.nowMs() });
    if (!this.store.isMigrated) {
      const kinds = planned.actions.map(({ k }) => k);
      assertAllowedBeforeMigration(this.store.view(), kinds, context.actor.via === 'system');
    }
    return planned;
  }

  /**
   * Proposes an entry and resolves when it is applied locally, even if the store rejects it.
   * @throws SwarmError `not_leader`, `unavailable` (outcome unknown), `deadline_exceeded`, `too_large`.
   */
  async propose(entry: Entry, timeoutMs: number, onlyTerm?: number): Promise<AppliedEntry> {
    const bytes = encodeEntry(entry);
    const applied = new Promise<AppliedEntry>((resolve, reject) => {
      this.#pending.set(entry.id, { resolve, reject });
    });
    // Avoids an unhandled rejection if the proposal below fails first.
    applied.catch(() => undefined);
    try {
      // Once the entry is applied locally its outcome is known, even if leadership is lost.
      const term = onlyTerm ?? this.#options.termOf?.(entry.requestId ?? '');
      const proposed = this.#options.raft.propose(bytes, { timeoutMs, term }).then(() => applied);
      return await Promise.race([applied, proposed]);
    } finally {
      this.#pending.delete(entry.id);
    }
  }

  /** @throws SwarmError `deadline_exceeded`. */
  async waitApplied(rev: number, timeoutMs: number): Promise<void> {
    if (this.appliedRev >= rev) {
      return;
    }
    await new Promise<void>((resolve, reject) => {
      const waiter: Waiter = {
        rev,
        resolve: () => {
          clearTimeout(timer);
          resolve();
        },
      };
      const timer = setTimeout(() => {
        this.#waiters = this.#waiters.filter((candidate) => candidate !== waiter);
        reject(
          new SwarmError(
            'deadline_exceeded',
            `this manager has not applied revision ${String(rev)} within ${String(timeoutMs)} ms`,
          ),
        );
      }, timeoutMs);
      this.#waiters.push(waiter);
    });
  }

  #apply({ logIndex, data }: CommittedEntry): void {
    const applied = data.byteLength === 0 ? this.store.skip(logIndex) : this.store.apply(data, logIndex);
    this.#pending.get(applied.entryId)?.resolve(applied);
  }

  #onSliceApplied(term: number | undefined): void {
    this.#options.raft.applied(this.appliedRev);
    this.#resolveWaiters();
    this.#options.onBatch(term);
  }

  #restore(data: Uint8Array): void {
    this.store.restore(data);
    const unknown = new SwarmError(
      'unavailable',
      'the outcome of the change is unknown; check the current state before retrying',
    );
    this.#pending.forEach(({ reject }) => {
      reject(unknown);
    });
    this.#options.log.info({ logIndex: this.appliedRev }, 'state restored from a snapshot');
  }

  #snapshot(logIndex: number): Promise<Uint8Array> {
    const image = this.store.capture();
    if (image.logIndex !== logIndex) {
      return Promise.reject(
        new SwarmError(
          'internal',
          `a snapshot of log index ${String(logIndex)} was requested at log index ${String(image.logIndex)}`,
        ),
      );
    }
    return encodeImage(image.parts());
  }

  #resolveWaiters(): void {
    if (this.#waiters.length === 0) {
      return;
    }
    const due = this.#waiters.filter(({ rev }) => rev <= this.appliedRev);
    this.#waiters = this.#waiters.filter(({ rev }) => rev > this.appliedRev);
    due.forEach(({ resolve }) => {
      resolve();
    });
  }
}

/** Only address space is reserved for this size. */
const IMAGE_BYTES_MAX = 2 ** 32;

/** Encodes a snapshot, yielding to the event loop after each part. The result grows in place, so it is never held twice. */
export async function encodeImage(parts: Iterable<Uint8Array>): Promise<Uint8Array> {
  const image = new ArrayBuffer(0, { maxByteLength: IMAGE_BYTES_MAX });
  for (const part of parts) {
    const offset = image.byteLength;
    image.resize(offset + part.length);
    new Uint8Array(image).set(part, offset);
    await new Promise<void>((resolve) => {
      setImmediate(resolve);
    });
  }
  return Buffer.from(image, 0, image.byteLength);
}

/** Returns the audit and event records that a context adds to a change. */
