import { backoffMs, type Clock, type Timers } from '@skep/kernel';
import { AddressAllocator, ORPHAN_AFTER_MS } from '@skep/orchestrator';
import { removeExpiredSessions } from '@skep/orchestrator/admin/access/access';
import type { AppliedEntry, WriteTx } from '@skep/store';

import type { LoopLog } from '../../consensus/leadership/controller.ts';
import type { ReadsState } from '../../consensus/state/state-access.ts';
import { runPass, type PassResult } from './reconcile-pass.ts';
import { TimeRepair } from './time-repair.ts';
import { WakeTimes } from './wake-times.ts';
import { WorkQueue, type PassScope } from './work-queue.ts';

export interface ControlLoopPorts extends ReadsState {
  readonly clock: Pick<Clock, 'nowMs' | 'monotonicMs'>;
  readonly timers: Timers;
  readonly log: LoopLog;
  /** A new 25-character object id. */
  readonly newId: () => string;
  /**
   * Runs `fn` on the latest applied state and proposes its writes in as many entries as needed. Calls `onDone` once
   * when all are applied, with false if one conflicted or its outcome is unknown.
   */
  change(fn: (tx: WriteTx) => void, onDone: (isOk: boolean) => void): void;
  /** Subscribes to applied entries. Returns a function that unsubscribes. */
  onApplied(callback: (applied: AppliedEntry) => void): () => void;
  /** Subscribes to snapshot restores. Returns a function that unsubscribes. */
  onRestored(callback: () => void): () => void;
  /** Overrides {@link PASS_CREATE_MAX}, for tests. */
  readonly createMax?: number;
}

/** The maximum number of new tasks per pass: as many as fit into one log entry. */
const PASS_CREATE_MAX = 200;

/** The tasks that a rebuild reads before it yields to the event loop. */
export const REBUILD_STEP = 2000;

/** The bounds of the retry interval for unschedulable tasks. It grows with the number of tasks and nodes. */
const RETRY_MIN_MS = 10;
const RETRY_MAX_MS = 100;

/** The bounds of the backoff after a failed pass. */
const BACKOFF_BASE_MS = 20;
const BACKOFF_MAX_MS = 2000;

const CLOCK_JUMP_MS = 1000;

/** The interval of the sweep for orphaned tasks and expired sessions. */
const SWEEP_INTERVAL_MS = 60_000;

/**
 * The leader's control loops: orchestrators, updater, restart supervisor, constraint enforcer, allocator, scheduler and
 * reaper. Applied entries trigger a reconcile pass, which runs all of them in one transaction. One pass runs at a time,
 * so an idle cluster reacts immediately, and a busy one batches changes.
 */
export class ControlLoops {
  readonly #ports: ControlLoopPorts;
  readonly #work = new WorkQueue();
  readonly #wakeTimes = new WakeTimes();
  #allocator = new AddressAllocator();
  #timeRepair = new TimeRepair();
  #stops: (() => void)[] = [];
  #cancelPass: (() => void) | undefined;
  #passAtMs = Number.POSITIVE_INFINITY;
  #isPassRunning = false;
  #isRunning = false;
  /** Fences callbacks from an earlier leadership term. */
  #term = 0;
  #lastPlaceMs = Number.NEGATIVE_INFINITY;
  #failures = 0;

  constructor(ports: ControlLoopPorts) {
    this.#ports = ports;
  }

  /** Called on the new leader, once it has applied all earlier entries. */
  start(): void {
    if (this.#isRunning) {
      return;
    }
    this.#isRunning = true;
    this.#term += 1;
    this.#isPassRunning = false;
    this.#failures = 0;
    this.#allocator = new AddressAllocator();
    this.#timeRepair = new TimeRepair();
    this.#stops = [
      this.#ports.onApplied((applied) => this.#onApplied(applied)),
      this.#ports.onRestored(() => this.#rebuild()),
    ];
    this.#scheduleSweep();
    this.#rebuild();
  }

  /** Called when leadership is lost. Pending proposals may still be applied. */
  stop(): void {
    this.#isRunning = false;
    this.#term += 1;
    this.#stops.forEach((stop) => stop());
    this.#stops = [];
    this.#cancelPass?.();
    this.#cancelPass = undefined;
    this.#passAtMs = Number.POSITIVE_INFINITY;
    this.#wakeTimes.clear();
  }

  #onApplied({ events }: AppliedEntry): void {
    if (events.length > 0) {
      this.#ports.view((tx) => this.#work.addEvents(tx, events));
      this.#schedulePass();
    }
  }

  #rebuild(): void {
    this.#ports.view((tx) => this.#work.rebuild(tx, REBUILD_STEP));
    this.#schedulePass();
  }

  /** Schedules the next pass: immediately if there is work, otherwise when a service or a retry is due. */
  #schedulePass(): void {
    if (!this.#isRunning || this.#isPassRunning) {
      return;
    }
    const nowMs = this.#ports.clock.nowMs();
    const atMs = this.#work.isRebuilding
      ? nowMs
      : Math.max(nowMs + this.#backoffMs(), this.#nextWorkMs(nowMs));
    // Timers use the monotonic clock, so one that is overdue has missed a jump of the wall clock.
    if (atMs >= this.#passAtMs && nowMs - this.#passAtMs < CLOCK_JUMP_MS) {
      return;
    }
    this.#cancelPass?.();
    this.#cancelPass = undefined;
    this.#passAtMs = atMs;
    if (Number.isFinite(atMs)) {
      this.#cancelPass = this.#ports.timers.after(Math.max(0, atMs - nowMs), () => this.#startPass());
    }
  }

  #nextWorkMs(nowMs: number): number {
    if (this.#work.hasServices || this.#work.hasNewNetworks || this.#isRepairDue(nowMs)) {
      return nowMs;
    }
    const retryMs = this.#work.isEmpty ? Number.POSITIVE_INFINITY : this.#retryAtMs;
    return Math.min(retryMs, this.#wakeTimes.next());
  }

  get #retryAtMs(): number {
    const { waiting, nodes } = this.#work;
    return this.#lastPlaceMs + Math.min(RETRY_MAX_MS, RETRY_MIN_MS + waiting.size + nodes.size / 10);
  }

  #backoffMs(): number {
    return this.#failures === 0
      ? 0
      : backoffMs(this.#failures - 1, { baseMs: BACKOFF_BASE_MS, maxMs: BACKOFF_MAX_MS });
  }

  #startPass(): void {
    this.#cancelPass = undefined;
    this.#passAtMs = Number.POSITIVE_INFINITY;
    if (this.#work.isRebuilding) {
      this.#ports.view((tx) => this.#work.readTasks(tx, REBUILD_STEP));
      this.#schedulePass();
      return;
    }
    const nowMs = this.#ports.clock.nowMs();
    this.#lastPlaceMs = Math.min(this.#lastPlaceMs, nowMs);
    if (this.#isRepairDue(nowMs)) {
      this.#repairTimes();
      return;
    }
    const work = this.#work;
    this.#wakeTimes.takeDue(nowMs).forEach((key) => {
      work.addDue(key);
    });
    if (work.isEmpty) {
      this.#schedulePass();
      return;
    }
    const term = this.#term;
    let scope: PassScope | undefined;
    this.#isPassRunning = true;
    this.#ports.change(
      (tx) => {
        // The pass may have waited for another placement.
        if (term !== this.#term) {
          return;
        }
        // Rate-limits retries of unschedulable tasks, even if something else triggered this pass.
        const isRetryDue = work.isRetryDue;
        work.isRetryDue &&= nowMs >= this.#retryAtMs;
        const isRetrying = work.isRetryDue;
        const result = this.#reconcile(tx);
        scope = result;
        work.hasNewNetworks = false;
        work.isRetryDue = isRetryDue && !isRetrying;
        if (isRetrying && result.unplacedCount > 0) {
          this.#lastPlaceMs = nowMs;
        }
      },
      (isOk) => {
        if (term === this.#term) {
          this.#isPassRunning = false;
          this.#onPassDone(isOk, scope);
        }
      },
    );
  }

  #isRepairDue(nowMs: number): boolean {
    return this.#ports.view((tx) => this.#timeRepair.isDue(tx, nowMs));
  }

  /** Takes the place of a pass, so that no delay or deadline counts from the future. */
  #repairTimes(): void {
    const term = this.#term;
    this.#isPassRunning = true;
    this.#ports.change(
      (tx) => this.#timeRepair.run(tx),
      (isOk) => {
        if (term === this.#term) {
          this.#isPassRunning = false;
          this.#failures = isOk ? 0 : this.#failures + 1;
          this.#rebuild();
        }
      },
    );
  }

  #reconcile(tx: WriteTx): PassResult {
    return runPass(tx, {
      work: this.#work,
      createMax: this.#ports.createMax ?? PASS_CREATE_MAX,
      monotonicMs: this.#ports.clock.monotonicMs(),
      wakeTimes: this.#wakeTimes,
      allocator: this.#allocator,
      newId: this.#ports.newId,
      onProblem: (problem) => {
        this.#ports.log.warn(problem, 'allocation failed');
      },
    });
  }

  /** `scope` is absent if the pass did not run to its end. */
  #onPassDone(isOk: boolean, scope: PassScope | undefined): void {
    if (isOk) {
      this.#failures = 0;
      this.#schedulePass();
      return;
    }
    this.#failures += 1;
    // A single conflict with another writer is normal.
    if (scope !== undefined && this.#failures === 1) {
      this.#ports.view((tx) => this.#work.undoPass(tx, scope));
      this.#schedulePass();
      return;
    }
    this.#ports.log.debug(
      { failures: this.#failures },
      'reconcile pass was not committed; starting a full reconciliation',
    );
    this.#rebuild();
  }

  #scheduleSweep(): void {
    const cancel = this.#ports.timers.after(SWEEP_INTERVAL_MS, () => {
      this.#sweep();
      this.#stops = this.#stops.filter((stop) => stop !== cancel);
      this.#scheduleSweep();
    });
    this.#stops.push(cancel);
  }

  /** Finds tasks on nodes that have been down for a day, and removes expired sessions. */
  #sweep(): void {
    const nowMs = this.#ports.clock.nowMs();
    this.#ports.view((tx) => {
      for (const { id, status } of tx.list('node')) {
        if (
          status.state === 'down' &&
          status.sinceMs !== undefined &&
          nowMs - status.sinceMs >= ORPHAN_AFTER_MS
        ) {
          this.#work.addNodeTasks(tx, id);
        }
      }
    });
    this.#schedulePass();
    this.#ports.change(
      (tx) => {
        removeExpiredSessions(tx);
      },
      () => undefined,
    );
  }
}
