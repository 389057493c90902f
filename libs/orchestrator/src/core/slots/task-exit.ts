// When a task that has exited leaves its slot, and whether another one follows it.
import {
  isEstablished,
  isUpdating,
  serviceOfTask,
  type Service,
  type Task,
  type TaskReason,
} from '@skep/model';
import { CRASH_LOOP_COUNT_MIN, recordExit } from '@skep/model/crash-loop';
import { hasLeaseExpired } from '@skep/model/task-lease';

import { isAbandoned, isLastGoodTask } from '../revisions/revisions.ts';
import { unfitReason } from '../tasks/node-fitness.ts';
import { nameOfNode } from '../tasks/node-name.ts';
import { decideRestart, isReplaceable, mayHeal } from '../tasks/restart-policy.ts';
import { isAlive, isAssigned, isAvailable, isRunning } from '../tasks/slot.ts';
import { retryDelayMs } from '../tasks/update-deadline.ts';
import { failureEvents, gaveUpEvent, leaseExpiredEvent, loopEvent } from './task-events.ts';
import { evictionCauseOf, isUpToDate, type Eviction } from './task-fitness.ts';
import type { Inheritance, PlannedEvent, SlotInput } from './task-plan.ts';

export interface Exit {
  readonly reason?: TaskReason;
  /** Its node is down, so it may still run there. */
  readonly isLost?: boolean;
  readonly events?: readonly PlannedEvent[];
  /** Absent if no task follows. */
  readonly next?: Inheritance | undefined;
}

/**
 * Returns why a task leaves its slot now: it has ended, must leave its node, or is of a revision that must not start. With
 * `mayLinger`, a handover takes care of its node.
 */
export function exitOf(task: Task, input: SlotInput, mayLinger: boolean): Exit | undefined {
  const isBarred = isOfBarredRevision(task, input);
  if (!isAlive(task)) {
    // A task can be rejected during its restart delay. Without this wait, the delay would have no effect.
    return !isBarred && (task.startAfterMs ?? 0) > input.nowMs ? undefined : afterEnd(task, input);
  }
  const eviction = mayLinger ? undefined : evictionCauseOf(task, input);
  if (eviction !== undefined) {
    return afterEviction(task, eviction, input);
  }
  return isBarred ? { next: {} } : undefined;
}

/** A failed release keeps only the tasks that are available, and a replaced candidate only those that run. */
function isOfBarredRevision(task: Task, input: SlotInput): boolean {
  const { service } = input;
  if (isAvailable(task) || service.jobIteration !== undefined || isLastGoodTask(service, task)) {
    return false;
  }
  if (isUpToDate(task, input)) {
    return isAbandoned(service);
  }
  const hasBetter = service.lastGood !== undefined || isEstablished(service);
  return hasBetter ? !isRunning(task) : task.desiredState === 'ready';
}

/** Whether the update retries a task, whatever the restart policy is. */
const isRetried = (service: Service, task: Task): boolean =>
  mayHeal(task) &&
  task.specVersion === service.specVersion &&
  (isUpdating(service) || service.updateStatus?.retryUntilMs !== undefined);

/** Applies the restart policy to a task that has ended. */
export function afterEnd(task: Task, input: SlotInput): Exit {
  const { service, nowMs } = input;
  if (hasLeaseExpired(task)) {
    return afterFencing(task, input);
  }
  const events = failureEvents(task);
  if (isRetried(service, task)) {
    const loop = recordExit(task.loop, { atMs: nowMs, exitCode: undefined });
    return { events, next: { loop, startAfterMs: nowMs + retryDelayMs(loop.count) } };
  }
  const decision = decideRestart(serviceOfTask(service, task), task, input);
  if (decision.action === 'give-up') {
    const reason = { code: 'run.maxattempts', params: { n: String(decision.attempts) } };
    return { reason, events: [...events, gaveUpEvent(task, decision.attempts)] };
  }
  if (decision.action === 'leave') {
    return { events };
  }
  const { restarts, loop, reason, delayMs } = decision;
  return {
    events: loop.count === CRASH_LOOP_COUNT_MIN ? [...events, loopEvent(task, loop)] : events,
    next: { restarts, loop, reason, startAfterMs: delayMs > 0 ? nowMs + delayMs : undefined },
  };
}

/** A replacement for a cause outside the application has no delay, and does not count as a restart. */
const unchanged = ({ restarts, loop }: Task): Inheritance => ({ restarts, loop });

function afterFencing(task: Task, { service, node }: SlotInput): Exit {
  const host = node(task.nodeId ?? '');
  // The leader has already recorded the expiries that it decided itself.
  const isNew = task.status.state !== 'orphaned' && host !== undefined;
  return {
    events: isNew ? [leaseExpiredEvent(task, nameOfNode(host))] : [],
    next: isReplaceable(serviceOfTask(service, task)) ? unchanged(task) : undefined,
  };
}

export function afterEviction(task: Task, eviction: Eviction, { service, node }: SlotInput): Exit {
  if (typeof eviction !== 'string') {
    return { reason: eviction, next: unchanged(task) };
  }
  // A task of a global service is not rescheduled on another node.
  const isReplaced = task.slot > 0 && isReplaceable(serviceOfTask(service, task));
  return {
    reason: unfitReason(eviction, node(task.nodeId ?? ''), service),
    isLost: eviction === 'down' && isAssigned(task),
    next: isReplaced ? unchanged(task) : undefined,
  };
}
