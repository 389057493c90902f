import type { Clock, Timers } from '@skep/kernel';
import type { TaskStatus } from '@skep/model';

/** Most task updates that are committed together: more would hold up everything else for too long. */
const UPDATES_MAX = 400;
/** Under load reports are committed at most this often: each commit costs every manager, whatever is in it. */
const COMMIT_GAP_MS = 30;
/** So many may follow the first at once: the steps of one start are no load. */
const QUICK_MAX = 2;

/** One report of a node, as it waits for its Raft entry. */
export interface PendingReport {
  readonly nodeId: string;
  /** Session the report came by; reports of an older one are dropped when they are applied. */
  readonly epoch: number;
  readonly updates: readonly { readonly taskId: string; readonly status: TaskStatus }[];
  /** Called when the entry is committed (without an error) or refused. */
  readonly done: (error?: unknown) => void;
}

/**
 * Gathers reports of all nodes into one commit at a time: the first few go at once, and what arrives while one is on its way
 * or, once there are many, shortly after goes together with the next. So an idle cluster waits for nothing and a busy one writes few, large
 * entries.
 */
export class StatusBatcher {
  readonly #commit: (reports: readonly PendingReport[]) => Promise<void>;
  readonly #timers: Timers;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #waiting: PendingReport[] = [];
  #waitingUpdates = 0;
  /** A commit is on its way, and looks for more when it is done. */
  #isBusy = false;
  #cancel: (() => void) | undefined;
  #lastMs = Number.NEGATIVE_INFINITY;
  /** Commits that followed one another without a pause. */
  #quickCount = 0;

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
    const isFree = isFull || this.#quickCount < QUICK_MAX;
    const gapMs = isFree ? 0 : this.#lastMs + COMMIT_GAP_MS - this.#clock.monotonicMs();
    // What arrives in the same turn of the event loop goes along in any case.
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
    this.#quickCount = nowMs - this.#lastMs < 2 * COMMIT_GAP_MS ? this.#quickCount + 1 : 0;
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
