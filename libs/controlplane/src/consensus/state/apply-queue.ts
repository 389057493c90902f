import type { Clock, Timers } from '@skep/kernel';

import type { CommittedBatch } from '../driver/raft-handle.ts';

/** The queue yields to the event loop after this time. One entry takes up to 8 ms. */
const TIME_SLICE_MS = 8;

export interface ApplyPorts {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timers: Timers;
  readonly restore: (snapshot: Uint8Array) => void;
  readonly apply: (entry: CommittedBatch['entries'][number]) => void;
  /** Called after each time slice, with the term of its last entry, if any. */
  readonly onSliceApplied: (term: number | undefined) => void;
  /** Called when an entry fails to apply. No later entry is applied. */
  readonly onError: (error: unknown) => void;
}

/**
 * Applies committed entries to the store in order. A large backlog (many status reports, or a follower that catches up)
 * is split into time slices so that it does not block the event loop.
 */
export class ApplyQueue {
  readonly #ports: ApplyPorts;
  readonly #batches: CommittedBatch[] = [];
  /** Number of applied entries in the first batch. */
  #appliedCount = 0;
  /** True while the next slice is scheduled, and forever after an error. */
  #isDeferred = false;

  constructor(ports: ApplyPorts) {
    this.#ports = ports;
  }

  add(batch: CommittedBatch): void {
    this.#batches.push(batch);
    if (!this.#isDeferred) {
      this.#run();
    }
  }

  #run(): void {
    const { clock, timers, onSliceApplied, onError } = this.#ports;
    const endMs = clock.monotonicMs() + TIME_SLICE_MS;
    let term: number | undefined;
    try {
      do {
        term = this.#step() ?? term;
      } while (this.#batches.length > 0 && clock.monotonicMs() < endMs);
    } catch (error) {
      this.#isDeferred = true;
      onError(error);
      return;
    }
    if (this.#batches.length > 0) {
      this.#isDeferred = true;
      timers.after(0, () => {
        this.#isDeferred = false;
        this.#run();
      });
    }
    onSliceApplied(term);
  }

  /** Applies the next entry, preceded by the snapshot of its batch. Returns the entry's term. */
  #step(): number | undefined {
    const [batch] = this.#batches;
    if (batch?.snapshot !== undefined && this.#appliedCount === 0) {
      this.#ports.restore(batch.snapshot.data);
    }
    const entry = batch?.entries[this.#appliedCount];
    this.#appliedCount += 1;
    if (this.#appliedCount >= (batch?.entries.length ?? 0)) {
      this.#batches.shift();
      this.#appliedCount = 0;
    }
    if (entry !== undefined) {
      this.#ports.apply(entry);
    }
    return entry?.term;
  }
}
