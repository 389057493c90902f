import { setImmediate } from 'node:timers/promises';

import { Prng, newObjectId, type Clock, type Timers } from '@skep/kernel';
import type { EventRecord } from '@skep/model';
import { Store, encodeEntry, toEntries, toEntry, type Entry, type ReadTx, type WriteTx } from '@skep/store';
import { pino, type Logger } from 'pino';

import {
  withAdmission,
  withHistory,
  type ChangesStateInBatches,
  type WatchesState,
} from '../state-access.ts';

interface Timer {
  atMs: number;
  readonly run: () => void;
}

interface StatePorts extends ChangesStateInBatches, WatchesState, Pick<Store, 'onApplied' | 'onRestored'> {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: Logger;
  readonly newId: () => string;
}

const log = pino({ level: 'silent' });

/** The real store without Raft, with a simulated clock and deterministic IDs. */
export class MemoryState implements Timers {
  readonly store: Store;
  readonly newId: () => string;
  /** The ports that the components of the control plane have in common. */
  readonly ports: StatePorts;
  nowMs = 1_000_000;
  /** In the order in which they fire. */
  #timers: Timer[] = [];

  #lastMs = 0;
  #stepsBackMs = 0;

  constructor(seed = 1, store: Store = new Store()) {
    const prng = new Prng(seed);
    this.store = store;
    this.newId = () => newObjectId((count) => new Uint8Array(count).map(() => prng.nextInt(256)));
    this.ports = {
      clock: { nowMs: () => this.nowMs, monotonicMs: () => this.#monotonicMs() },
      timers: this,
      log,
      newId: this.newId,
      view: (fn) => fn(store.view()),
      update: async (context, fn) => ({
        value: this.run(withHistory(context, withAdmission(fn))),
        rev: store.logIndex,
      }),
      updateInBatches: async (context, fn) => ({
        value: this.changeInBatches(withHistory(context, fn)),
        rev: store.logIndex,
      }),
      watch: (options) => store.watch(options),
      onApplied: (callback) => store.onApplied(callback),
      onRestored: (callback) => store.onRestored(callback),
    };
  }

  get view(): ReadTx {
    return this.store.view();
  }

  /** Returns the events that changes have recorded, oldest first. */
  recordedEvents(): EventRecord[] {
    return this.store
      .historyAfter(0, Infinity)
      .flatMap(({ record }) => (record.type === 'event' ? [record] : []));
  }

  /** Plans a change and applies it immediately. Throws if the store rejects it. */
  run<T>(fn: (tx: WriteTx) => T): T {
    const planned = this.store.plan(fn, this);
    this.#apply(toEntry(planned, this));
    return planned.value;
  }

  /** Like `run`, but uses as many log entries as necessary. */
  changeInBatches<T>(fn: (tx: WriteTx) => T): T {
    const planned = this.store.plan(fn, this);
    toEntries(planned, this).forEach((entry) => this.#apply(entry));
    return planned.value;
  }

  #apply(entry: Entry): void {
    const { error } = this.store.apply(encodeEntry(entry), this.store.logIndex + 1);
    if (error !== undefined) {
      throw error;
    }
  }

  after(delayMs: number, run: () => void): () => void {
    const timer = { atMs: this.nowMs + delayMs, run };
    this.#timers.splice(this.#timers.findLastIndex(({ atMs }) => atMs <= timer.atMs) + 1, 0, timer);
    return () => {
      this.#timers = this.#timers.filter((other) => other !== timer);
    };
  }

  /** Advances the clock, and fires the timers that become due. */
  pass(durationMs: number): void {
    const endMs = this.nowMs + durationMs;
    while (this.fireNext(endMs)) {
      // A timer may have scheduled another one.
    }
    this.nowMs = endMs;
  }

  /** Like `pass`, but lets promises settle after each timer. */
  async passAsync(durationMs: number): Promise<void> {
    const endMs = this.nowMs + durationMs;
    do {
      await setImmediate();
    } while (this.fireNext(endMs));
    this.nowMs = endMs;
  }

  /** Moves the wall clock. Timers keep their remaining delay, as real ones do. */
  jumpClock(deltaMs: number): void {
    this.nowMs += deltaMs;
    this.#timers.forEach((timer) => (timer.atMs += deltaMs));
  }

  /** Returns false if no timer is due by `endMs`. */
  protected fireNext(endMs: number): boolean {
    const [timer] = this.#timers;
    if (timer === undefined || timer.atMs > endMs) {
      return false;
    }
    this.#timers.shift();
    this.nowMs = Math.max(this.nowMs, timer.atMs);
    timer.run();
    return true;
  }

  /** Follows the wall clock, except when a test sets that back. */
  #monotonicMs(): number {
    this.#stepsBackMs += Math.max(0, this.#lastMs - this.nowMs);
    this.#lastMs = this.nowMs;
    return this.nowMs + this.#stepsBackMs;
  }
}
