import { sleep } from '@skep/io/timers';
import type { Timers } from '@skep/kernel';

import type { UsageChanges, UsageHistory } from './usage-history.ts';

/** The manager port limits a message to 10 MiB, and carries other traffic too. */
const PAGE_BYTES = 1024 * 1024;
/** Series that are merged between two yields to the event loop. */
const MERGE_BATCH_SIZE = 500;

/** Selects one page of the steps that ended after `sinceMs`. `after` is the cursor, empty for the first page. */
export interface ChangesRequest {
  readonly sinceMs: number;
  readonly after: string;
}

/** One manager's copy of the usage history and the progress of its controllers. It outlives terms. */
export class UsageReplica {
  readonly history: UsageHistory;
  /** The time up to which the copy is complete, and the leader that supplied it (absent: this manager sampled it). */
  position: { readonly untilMs: number; readonly leaderId?: string } = { untilMs: 0 };
  /** The last hour that was archived, counted from the Unix epoch. */
  archivedHour = 0;
  /** Increases whenever the copy gains steps before its position. */
  generation = 0;
  /** See {@link UsageChanges.restoredUntilMs}. */
  restoredUntilMs: number | undefined;
  readonly #timers: Timers;

  constructor(history: UsageHistory, timers: Timers) {
    this.history = history;
    this.#timers = timers;
  }

  /** Returns a page for another manager. It has only steps that were complete at `nowMs`. */
  page(request: ChangesRequest, nowMs: number): UsageChanges {
    const { restoredUntilMs } = this;
    const page = this.history.changes(request, { nowMs, bytesMax: PAGE_BYTES });
    return restoredUntilMs === undefined ? page : { ...page, restoredUntilMs };
  }

  async merge(changes: UsageChanges): Promise<void> {
    for (let first = 0; first < changes.series.length; first += MERGE_BATCH_SIZE) {
      this.history.merge({ ...changes, series: changes.series.slice(first, first + MERGE_BATCH_SIZE) });
      await yieldTo(this.#timers);
    }
  }

  /** Merges older history that a follower sent to the leader. */
  async backfill(changes: UsageChanges): Promise<void> {
    await this.merge(changes);
    this.markPastChanged();
  }

  /** Records that the history up to `untilMs` was loaded from disk. */
  markRestored(untilMs: number): void {
    this.restoredUntilMs = this.position.leaderId === undefined ? untilMs : undefined;
    this.markPastChanged();
  }

  /** Schedules the entire history for archiving and saving. */
  markPastChanged(): void {
    this.archivedHour = 0;
    this.generation += 1;
  }
}

/** Lets the event loop serve requests between two batches. */
export function yieldTo(timers: Timers): Promise<void> {
  return sleep(0, { timers });
}
