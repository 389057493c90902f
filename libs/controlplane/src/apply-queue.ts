import type { Clock, Timers } from '@skep/kernel';

import type { CommittedBatch } from './driver/raft-handle.ts';

/** So long at a stretch; then others have their turn. One entry takes up to 8 ms. */
const STRETCH_MS = 8;

export interface ApplyPorts {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timers: Timers;
  readonly restore: (snapshot: Uint8Array) => void;
  readonly apply: (entry: CommittedBatch['entries'][number]) => void;
  /** Called after each stretch, with the term of the last entry when there was one. */
  readonly onStretch: (term: number | undefined) => void;
  /** One could not be applied: nothing that comes after it will be. */
  readonly onError: (error: unknown) => void;
}

/**
 * Committed entries on their way into the store, in order. Little is applied at once; of much (many reports, or all that a manager
 * missed) the rest waits for the next turns of the event loop.
 */
export class ApplyQueue {
  readonly #ports: ApplyPorts;
  readonly #batches: CommittedBatch[] = [];
  /** Entries of the first batch that are applied. */
  #appliedCount = 0;
  /** A later turn goes on, or none after an error. */
  #isPutOff = false;

  constructor(ports: ApplyPorts) {
    this.#ports = ports;
  }

  add(batch: CommittedBatch): void {
    this.#batches.push(batch);
    if (!this.#isPutOff) {
      this.#run();
    }
  }

  #run(): void {
    const { clock, timers, onStretch, onError } = this.#ports;
    const endMs = clock.monotonicMs() + STRETCH_MS;
    let term: number | undefined;
    try {
      do {
        term = this.#step() ?? term;
      } while (this.#batches.length > 0 && clock.monotonicMs() < endMs);
    } catch (error) {
      this.#isPutOff = true;
      onError(error);
      return;
    }
    if (this.#batches.length > 0) {
      this.#isPutOff = true;
      timers.after(0, () => {
        this.#isPutOff = false;
        this.#run();
      });
    }
    onStretch(term);
  }

  /** Takes the next entry, or the snapshot before it; answers its term. */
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
