import { isFromFuture } from '@skep/kernel';
import { hasFutureTimes, repairFutureTimes } from '@skep/orchestrator';
import type { ReadTx, WriteTx } from '@skep/store';

/** Decides when the leader searches the state for times from the future: once per term, and after its clock is set back. */
export class TimeRepair {
  /** No stored event is later than this. It is unknown until the first search. */
  #latestMs = Number.POSITIVE_INFINITY;

  /** Call it after each applied entry. It returns true until a repair has been applied. */
  isDue(tx: ReadTx, nowMs: number): boolean {
    if (!isFromFuture(this.#latestMs, nowMs)) {
      this.#latestMs = Math.max(this.#latestMs, nowMs);
      return false;
    }
    if (hasFutureTimes(tx, nowMs)) {
      return true;
    }
    this.#latestMs = nowMs;
    return false;
  }

  run(tx: WriteTx): void {
    const count = repairFutureTimes(tx);
    tx.record({
      type: 'event',
      atMs: tx.nowMs,
      action: 'cluster.time-repair',
      severity: 'warning',
      target: { kind: 'cluster' },
      message: `Corrected times from the future in ${String(count)} objects. Check the clocks of the managers.`,
    });
  }
}
