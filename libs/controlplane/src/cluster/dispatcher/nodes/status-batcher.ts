import type { Clock, Timers } from '@skep/kernel';
import type { TaskStatus } from '@skep/model';

/** The maximum number of task updates per commit. More would block the event loop for too long. */
const UPDATES_MAX = 400;
/** The minimum interval between commits under load. Each commit has a fixed cost on every manager. */
const COMMIT_INTERVAL_MS = 30;
/** The number of commits that may follow the first without delay, such as the steps of one task start. */
const BURST_MAX = 2;

export interface PendingReport {
  readonly nodeId: string;
  /** The session epoch. Reports from an older session are dropped when they are applied. */
  readonly epoch: number;
  readonly updates: readonly {
    readonly taskId: string;
    readonly status: TaskStatus;
    readonly imageDigest?: string | undefined;
  }[];
  /** Called when the entry is committed or has failed. */
  readonly done: (error?: unknown) => void;
}

/**
 * Batches the status reports of all nodes, with one commit in flight. The first few commits are immediate, and later
 * ones are rate-limited. An idle cluster thus has no added latency, and a busy one writes few, large entries.
 */
export class StatusBatcher {
  readonly #commit: (reports: readonly PendingReport[]) => Promise<void>;
  readonly #timers: Timers;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #waiting: PendingReport[] = [];
  #waitingUpdates = 0;
  /** A commit is in flight. It schedules the next one when it finishes. */
  #isBusy = false;
  #cancel: (() => void) | undefined;
  #lastMs = Number.NEGATIVE_INFINITY;
  /** The number of consecutive commits without a pause. */
  #burstCount = 0;

  constructor(
    commit: (reports: readonly PendingReport[]) => Promise<void>,
    { timers, clock }: { readonly timers: Timers; readonly clock: Pick<Clock, 'monotonicMs'> },
  ) {
    this.#commit = commit;
    this.#timers = timers;
    this.#clock = clock;
  }

  add(report: PendingReport): void {
    this.#waiting.push(report);
    this.#waitingUpdates += report.updates.length;
    this.#schedule();
  }

  #schedule(): void {
    const isFull = this.#waitingUpdates >= UPDATES_MAX;
    if (this.#isBusy || this.#waiting.length === 0 || (this.#cancel !== undefined && !isFull)) {
      return;
    }
    this.#cancel?.();
    const isImmediate = isFull || this.#burstCount < BURST_MAX;
    const gapMs = isImmediate ? 0 : this.#lastMs + COMMIT_INTERVAL_MS - this.#clock.monotonicMs();
    // Even a zero delay batches the reports of one event loop iteration.
    this.#cancel = this.#timers.after(Math.max(0, gapMs), () => {
      this.#cancel = undefined;
      void this.#run();
    });
  }

  #take(): PendingReport[] {
    let count = 0;
    let updates = 0;
    for (const report of this.#waiting) {
      updates += report.updates.length;
      if (count > 0 && updates > UPDATES_MAX) {
        break;
      }
      count += 1;
    }
    const taken = this.#waiting.splice(0, count);
    this.#waitingUpdates -= taken.reduce((sum, report) => sum + report.updates.length, 0);
    return taken;
  }

  async #run(): Promise<void> {
    this.#isBusy = true;
    const nowMs = this.#clock.monotonicMs();
    this.#burstCount = nowMs - this.#lastMs < 2 * COMMIT_INTERVAL_MS ? this.#burstCount + 1 : 0;
    this.#lastMs = nowMs;
    const reports = this.#take();
    try {
      await this.#commit(reports);
      reports.forEach(({ done }) => {
        done();
      });
    } catch (error) {
      reports.forEach(({ done }) => {
        done(error);
      });
    }
    this.#isBusy = false;
    this.#schedule();
  }
}
