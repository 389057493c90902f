import type { DiskState } from '../raft-handle.ts';

/** A write that takes this long has stalled: another manager could have been elected in that time. */
export const STALLED_WRITE_MS = 1_500;
/** A disk counts as slow for this long after its last stall. */
export const RECOVERY_MS = 5_000;
/** The number of writes that {@link DiskHealth.slowestWriteMs} covers. */
const LATENCY_SAMPLES = 100;

/** Derives the disk state from WAL writes. It is pure: the caller passes the time. */
export class DiskHealth {
  #isFull = false;
  #writeStartedMs: number | undefined;
  #lastStallMs = Number.NEGATIVE_INFINITY;
  readonly #durationsMs: number[] = [];

  onWriteStart(nowMs: number): void {
    this.#writeStartedMs = nowMs;
  }

  onWriteDone(nowMs: number): void {
    if (this.#isStalled(nowMs)) {
      this.#lastStallMs = nowMs;
    }
    if (this.#writeStartedMs !== undefined) {
      this.#durationsMs.push(nowMs - this.#writeStartedMs);
      this.#durationsMs.splice(0, this.#durationsMs.length - LATENCY_SAMPLES);
    }
    this.#writeStartedMs = undefined;
    this.#isFull = false;
  }

  /** The highest latency of the last 100 writes. Undefined before the first write. */
  get slowestWriteMs(): number | undefined {
    return this.#durationsMs.length === 0 ? undefined : Math.max(...this.#durationsMs);
  }

  /** Records a write that failed for lack of space. */
  onNoSpace(): void {
    this.#writeStartedMs = undefined;
    this.#isFull = true;
  }

  #isStalled(nowMs: number): boolean {
    return this.#writeStartedMs !== undefined && nowMs - this.#writeStartedMs >= STALLED_WRITE_MS;
  }

  stateAt(nowMs: number): DiskState {
    if (this.#isFull) {
      return 'full';
    }
    return this.#isStalled(nowMs) || nowMs - this.#lastStallMs < RECOVERY_MS ? 'slow' : 'ok';
  }
}
