import { processTimers } from '@skep/io/timers';
import { defined, type Timers } from '@skep/kernel';
import { type TaskStatus } from '@skep/model';
import type { AgentMessage } from '@skep/wire';

import type { WorkerStore } from '../state/worker-store.ts';
import type { ReportOptions } from '../task/runner-ports.ts';

/** States that are sent immediately, because the orchestrator waits for them. */
const URGENT: ReadonlySet<string> = new Set(['running', 'complete', 'shutdown', 'failed', 'rejected']);
/**
 * Intermediate states are sent only if they last longer than a typical start. Each batch is a Raft entry, and the
 * task's next state would wait for its commit.
 */
const HOLD_MS = 250;
const UPDATES_MAX = 2_000;

type StatusMessage = Extract<AgentMessage, { t: 'status' }>;

interface Report extends ReportOptions {
  readonly taskId: string;
  readonly status: TaskStatus;
}

const isUrgent = (report: Report): boolean => report.isUrgent === true || URGENT.has(report.status.state);

/** Persists statuses until they are acknowledged. */
export type StatusStore = Pick<WorkerStore, 'saveStatuses' | 'markAcked'>;

/**
 * Reports the latest status of each task to the leader, with one batch in flight at a time. Statuses stay on disk until
 * the leader acknowledges their commit.
 */
export class StatusReporter {
  readonly #store: StatusStore;
  readonly #send: (message: StatusMessage) => boolean;
  readonly #pending = new Map<string, Report>();
  #inFlight: { readonly batch: number; readonly updates: readonly Report[] } | undefined;
  #batch = 0;
  #isConnected = false;
  readonly #timers: Timers;
  #cancelHeld: (() => void) | undefined;
  /** Whether the delay for intermediate states has elapsed. */
  #isHeldDue = false;
  #cancelUrgent: (() => void) | undefined;

  constructor(store: StatusStore, send: (message: StatusMessage) => boolean, timers: Timers = processTimers) {
    this.#store = store;
    this.#timers = timers;
    this.#send = send;
  }

  /** Queues the statuses that an earlier swarmd left unacknowledged. */
  restore(statuses: ReadonlyMap<string, TaskStatus>): void {
    statuses.forEach((status, taskId) => this.#pending.set(taskId, { taskId, status }));
  }

  report(taskId: string, status: TaskStatus, options: ReportOptions = {}): void {
    const report = { ...options, taskId, status };
    this.#pending.set(taskId, report);
    if (isUrgent(report)) {
      this.#cancelUrgent ??= this.#timers.after(0, () => {
        this.#cancelUrgent = undefined;
        this.#flush();
      });
    } else {
      this.#cancelHeld ??= this.#timers.after(HOLD_MS, () => {
        this.#cancelHeld = undefined;
        this.#isHeldDue = true;
        this.#flush();
      });
    }
  }

  /** Drops the pending status of an unassigned task. */
  forget(taskId: string): void {
    this.#pending.delete(taskId);
  }

  connected(): void {
    this.#isConnected = true;
    this.#isHeldDue = true;
    this.#flush();
  }

  /** Requeues the batch in flight for the next session. */
  disconnected(): void {
    this.#isConnected = false;
    const lost = this.#inFlight;
    this.#inFlight = undefined;
    for (const report of lost?.updates ?? []) {
      if (!this.#pending.has(report.taskId)) {
        this.#pending.set(report.taskId, report);
      }
    }
  }

  acknowledged(batch: number): void {
    if (this.#inFlight?.batch !== batch) {
      return;
    }
    const taskIds = this.#inFlight.updates
      .map(({ taskId }) => taskId)
      .filter((taskId) => !this.#pending.has(taskId));
    this.#inFlight = undefined;
    this.#store.markAcked(taskIds);
    this.#flush();
  }

  stop(): void {
    this.#cancelHeld?.();
    this.#cancelUrgent?.();
    this.#cancelHeld = undefined;
    this.#cancelUrgent = undefined;
    this.#persist([...this.#pending.values()]);
  }

  #persist(updates: readonly Report[]): void {
    if (updates.length > 0) {
      this.#store.saveStatuses(updates);
    }
  }

  /** Returns the next batch: all pending statuses if the delay has elapsed, otherwise only urgent ones. */
  #due(): Report[] {
    const due: Report[] = [];
    for (const report of this.#pending.values()) {
      if (due.length === UPDATES_MAX) {
        return due;
      }
      if (this.#isHeldDue || isUrgent(report)) {
        due.push(report);
      }
    }
    this.#isHeldDue = false;
    return due;
  }

  #flush(): void {
    if (!this.#isConnected) {
      this.#persist([...this.#pending.values()]);
      return;
    }
    if (this.#inFlight !== undefined) {
      return;
    }
    const updates = this.#due();
    if (updates.length === 0) {
      return;
    }
    updates.forEach(({ taskId }) => this.#pending.delete(taskId));
    this.#persist(updates);
    this.#batch += 1;
    this.#inFlight = { batch: this.#batch, updates };
    this.#send({
      t: 'status',
      batch: this.#batch,
      updates: updates.map(({ taskId, status, imageDigest }) => defined({ taskId, status, imageDigest })),
    });
  }
}
