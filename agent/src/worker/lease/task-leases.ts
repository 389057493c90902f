import { resolvesWithin } from '@skep/io/timers';
import { SwarmError, errorMessage, every, type Timers } from '@skep/kernel';
import { isTerminalState, type Task, type TaskStatus } from '@skep/model';
import { LEASE_EXPIRED_ERROR, LEASE_MS } from '@skep/model/task-lease';
import type { LeaseRequest, LeaseResponse } from '@skep/wire';
import type { Logger } from 'pino';

import type { StartOptions } from '../../engine/api/container-api.ts';
import type { LeaseGuard } from './lease-guard.ts';

const RENEW_INTERVAL_MS = 2_000;
/** A start needs this much of the lease. With less, it waits for the next grant. */
const START_REMAINDER_MS = LEASE_MS.normal / 2;
/** How long a restart waits for its extension. It covers an election. */
const EXTENSION_TIMEOUT_MS = 8_000;

/** `awaited`: the task must not start yet. `lost`: a container of the task was killed, or was not allowed to start. */
export type LeaseState = 'held' | 'awaited' | 'lost';

export interface LeasePorts {
  readonly guard: LeaseGuard;
  readonly timers: Timers;
  readonly log: Pick<Logger, 'warn'>;
  readonly send: (request: LeaseRequest) => boolean;
  /** Called when a task that has awaited its lease may start. */
  readonly granted: (taskId: string) => void;
}

interface Lease {
  /** On the guard's clock. 0 without a grant. */
  deadlineMs: number;
  isAwaited?: boolean;
  hasMissedStart?: boolean;
}

/** Renews the leases of this node's tasks, and passes their deadlines to the guard. It is idle without such tasks. */
export class TaskLeases {
  readonly #ports: LeasePorts;
  readonly #leases = new Map<string, Lease>();
  /** Whether the leader of the current session has allowed starts. */
  #mayStart = false;
  #isRequestQueued = false;
  #stopRenewing: (() => void) | undefined;
  /** Set while a restart waits for its extension. */
  #onExtended: (() => void) | undefined;

  constructor(ports: LeasePorts) {
    this.#ports = ports;
  }

  /** Takes over the leases of an earlier swarmd. */
  start(): void {
    this.#ports.guard.load().forEach((deadlineMs, taskId) => this.#add(taskId, deadlineMs));
  }

  /** Stops renewing. For a restart, it first tries to extend the leases. */
  async stop({ isRestart = false }: { readonly isRestart?: boolean }): Promise<void> {
    if (isRestart && this.#leases.size > 0) {
      const extended = new Promise<void>((resolve) => (this.#onExtended = resolve));
      this.#request();
      if (!(await resolvesWithin(extended, EXTENSION_TIMEOUT_MS, this.#ports.timers))) {
        this.#ports.log.warn('failed to extend the leases; their tasks stop unless swarmd returns in time');
      }
    }
    this.#stopRenewing?.();
  }

  /** Holds a lease from the assignment of a task until it has terminated. */
  follow(current: { readonly task: Task; readonly status: TaskStatus } | undefined): void {
    if (current?.task.isLeased !== true) {
      return;
    }
    const { id } = current.task;
    if (isTerminalState(current.status.state)) {
      this.release(id);
    } else if (!this.#leases.has(id)) {
      this.#add(id, 0);
      this.#requestSoon();
    }
  }

  release(taskId: string): void {
    if (this.#leases.delete(taskId)) {
      this.#ports.guard.release(taskId);
    }
    if (this.#leases.size === 0) {
      this.#stopRenewing?.();
      this.#stopRenewing = undefined;
    }
  }

  releaseAllExcept(isNeeded: (taskId: string) => boolean): void {
    [...this.#leases.keys()].filter((id) => !isNeeded(id)).forEach((id) => this.release(id));
  }

  /** Returns undefined for a task that needs no lease. */
  stateOf({ id, isLeased }: Task): LeaseState | undefined {
    const lease = this.#leases.get(id);
    if (isLeased !== true || lease === undefined) {
      return isLeased === true ? 'awaited' : undefined;
    }
    if (lease.hasMissedStart === true || this.#ports.guard.hasKilled(id)) {
      return 'lost';
    }
    lease.isAwaited = !this.#mayStart || lease.deadlineMs - this.#ports.guard.nowMs() < START_REMAINDER_MS;
    return lease.isAwaited ? 'awaited' : 'held';
  }

  /** Returns the options with which every container of a task must start. */
  startOptionsOf({ id, isLeased }: Task): Pick<StartOptions, 'guard'> {
    return isLeased === true ? { guard: (cgroup) => this.#guardStart(id, cgroup) } : {};
  }

  /**
   * Ends an extension. Call it before each `hello`, from which the leader counts a normal lease.
   * @throws if a deadline cannot be stored. No session may open then.
   */
  shorten(): void {
    for (const [taskId, lease] of this.#leases) {
      const deadlineMs = Math.min(lease.deadlineMs, this.#ports.guard.nowMs() + LEASE_MS.normal);
      this.#ports.guard.setDeadline(taskId, deadlineMs);
      lease.deadlineMs = deadlineMs;
    }
  }

  connected(): void {
    this.#mayStart = false;
    this.#request();
  }

  receive({ sentAtMs, granted, refused, isExtended, mayStart }: LeaseResponse): void {
    this.#mayStart = mayStart;
    // The lease counts from the request, because the response may have been delayed for any time.
    const deadlineMs = sentAtMs + LEASE_MS[isExtended ? 'extended' : 'normal'];
    for (const taskId of granted) {
      const lease = this.#leases.get(taskId);
      // Unless starts are allowed, a lease that has lapsed stays so: a start in progress must not use it.
      if (lease !== undefined && (mayStart || lease.deadlineMs > this.#ports.guard.nowMs())) {
        this.#store(taskId, Math.max(lease.deadlineMs, deadlineMs));
        if (mayStart && lease.isAwaited === true) {
          this.#ports.granted(taskId);
        }
      }
    }
    refused.forEach((taskId) => this.#store(taskId, 0));
    if (isExtended) {
      this.#onExtended?.();
    }
  }

  /** The process exists but does not run yet. So the guard is in time, however long the rest of the start takes. */
  async #guardStart(taskId: string, cgroup: string): Promise<void> {
    const { guard } = this.#ports;
    await guard.watch(taskId, cgroup);
    const lease = this.#leases.get(taskId) ?? { deadlineMs: 0 };
    if (lease.deadlineMs <= guard.nowMs()) {
      lease.hasMissedStart = true;
      throw new SwarmError('failed_precondition', LEASE_EXPIRED_ERROR);
    }
  }

  #add(taskId: string, deadlineMs: number): void {
    this.#leases.set(taskId, { deadlineMs });
    this.#stopRenewing ??= every(this.#ports.timers, RENEW_INTERVAL_MS, () => {
      // Without a session too, so that a guard that has failed is restarted.
      this.#leases.forEach((lease, id) => this.#store(id, lease.deadlineMs));
      this.#request();
    });
  }

  /** After a failure the guard keeps the previous deadline, which the leader has granted too. */
  #store(taskId: string, deadlineMs: number): void {
    const lease = this.#leases.get(taskId);
    if (lease === undefined) {
      return;
    }
    try {
      this.#ports.guard.setDeadline(taskId, deadlineMs);
      lease.deadlineMs = deadlineMs;
    } catch (error) {
      this.#ports.log.warn({ taskId, err: errorMessage(error) }, 'failed to store the deadline of a lease');
    }
  }

  /** Sends one request for all tasks of an assignment. */
  #requestSoon(): void {
    if (!this.#isRequestQueued) {
      this.#isRequestQueued = true;
      this.#ports.timers.after(0, () => {
        this.#isRequestQueued = false;
        this.#request();
      });
    }
  }

  #request(): void {
    if (this.#leases.size > 0) {
      this.#ports.send({
        t: 'renewLeases',
        sentAtMs: this.#ports.guard.nowMs(),
        taskIds: [...this.#leases.keys()],
        isExtended: this.#onExtended !== undefined,
      });
    }
  }
}
