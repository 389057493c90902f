import { defined, formatDurationMs } from '@skep/kernel';
import {
  CRASH_LOOP_COUNT_MIN,
  hasLeaseExpired,
  isUpdating,
  recordExit,
  serviceOfTask,
  type CrashLoop,
  type Service,
  type Task,
  type TaskReason,
} from '@skep/model';

import { leaseExpiredEvent } from '../failover/leases.ts';
import { unfitReason } from '../nodes/node-fitness.ts';
import { nameOfNode } from '../nodes/node-name.ts';
import { decideRestart, isReplaceable, mayHeal } from '../tasks/restart-policy.ts';
import { slotName, type Slot } from '../tasks/slot.ts';
import { retryDelayMs } from '../tasks/update-deadline.ts';
import type { Eviction } from './task-fitness.ts';
import type { NewTask, PlannedEvent, ReconcileInput, TaskPlan } from './task-plan.ts';

type Position = Pick<NewTask, 'slot' | 'nodeId' | 'targetTaskId'>;

export function positionOf({ slot, nodeId, targetTaskId }: Position): Position {
  return defined({ slot: nodeId === undefined ? slot : 0, nodeId, targetTaskId });
}

/** Whether the update retries a task, whatever the restart policy is. */
const isRetried = (service: Service, task: Task): boolean =>
  mayHeal(task) &&
  task.specVersion === service.specVersion &&
  (isUpdating(service) || service.updateStatus?.retryUntilMs !== undefined);

/** Retires a task that has terminated. Returns the task that follows it, if any. */
export function replaceTerminated(
  slot: Slot,
  task: Task,
  input: ReconcileInput,
  plan: TaskPlan,
): NewTask | undefined {
  const { service, nowMs } = input;
  if (hasLeaseExpired(task)) {
    return replaceFenced(slot, task, input, plan);
  }
  recordFailure(task, plan);
  if (isRetried(service, task)) {
    plan.stop.push({ taskId: task.id, desiredState: 'shutdown' });
    const loop = recordExit(task.loop, { atMs: nowMs, exitCode: undefined });
    const startAfterMs = nowMs + retryDelayMs(loop.count);
    return { ...positionOf(slot), desiredState: 'ready', loop, startAfterMs };
  }
  const decision = decideRestart(serviceOfTask(service, task), task, input);
  if (decision.action === 'give-up') {
    const reason = { code: 'run.maxattempts', params: { n: String(decision.attempts) } };
    plan.stop.push({ taskId: task.id, desiredState: 'shutdown', reason });
    plan.events.push({
      action: 'task.gave-up',
      severity: 'error',
      taskId: task.id,
      message: `${service.spec.name}: stopped restarting after ${String(decision.attempts)} attempts`,
      attributes: { n: String(decision.attempts) },
    });
    return undefined;
  }
  plan.stop.push({ taskId: task.id, desiredState: 'shutdown' });
  if (decision.action === 'leave') {
    return undefined;
  }
  if (decision.loop.count === CRASH_LOOP_COUNT_MIN) {
    plan.events.push(loopEvent(task, decision.loop));
  }
  return {
    ...positionOf(slot),
    restarts: decision.restarts,
    loop: decision.loop,
    ...(decision.reason === undefined ? {} : { reason: decision.reason }),
    ...(decision.delayMs > 0
      ? { desiredState: 'ready', startAfterMs: nowMs + decision.delayMs }
      : { desiredState: 'running' }),
  };
}

/** An expired lease is no fault of the application, so the replacement has no delay and does not count as a restart. */
function replaceFenced(slot: Slot, task: Task, input: ReconcileInput, plan: TaskPlan): NewTask | undefined {
  plan.stop.push({ taskId: task.id, desiredState: 'shutdown' });
  const node = input.node(task.nodeId ?? '');
  // The leader has already recorded the expiries that it decided itself.
  if (task.status.state !== 'orphaned' && node !== undefined) {
    plan.events.push(leaseExpiredEvent(task, nameOfNode(node)));
  }
  return isReplaceable(serviceOfTask(input.service, task))
    ? defined({ ...positionOf(slot), desiredState: 'running', restarts: task.restarts, loop: task.loop })
    : undefined;
}

/** Recorded once per crash loop, even if every exit code is 0, which no other event reports. */
function loopEvent(task: Task, { count, sinceMs, lastMs, exitCode }: CrashLoop): PlannedEvent {
  const code = exitCode === undefined ? '' : ` (last exit code ${String(exitCode)})`;
  const within = formatDurationMs(lastMs - sinceMs);
  const isRejected = task.status.state === 'rejected';
  const times = `${String(count)} times in ${within}`;
  const outcome = isRejected ? `failed to start ${times}; retrying` : `exited ${times}${code}; restarting`;
  return {
    action: 'task.looping',
    severity: 'error',
    taskId: task.id,
    message: `${slotName(task)}: ${outcome}`,
    attributes: {
      service: task.serviceName,
      slot: String(task.slot),
      count: String(count),
      within,
      ...(isRejected ? { rejected: 'true' } : {}),
    },
  };
}

function recordFailure(task: Task, plan: TaskPlan): void {
  if (task.status.state === 'failed' || task.status.state === 'rejected') {
    plan.events.push({
      action: `task.${task.status.state}`,
      severity: 'warning',
      taskId: task.id,
      message: `${slotName(task)}: ${task.status.err ?? task.status.message}`,
      attributes: {
        service: task.serviceName,
        slot: String(task.slot),
        ...(task.nodeId === undefined ? {} : { node: task.nodeId }),
        ...reasonAttributes(task.status.reason),
      },
    });
  }
}

/** Flattens a reason into event attributes, so that clients can localize the event. */
function reasonAttributes(reason: TaskReason | undefined): Record<string, string> {
  const params = Object.entries(reason?.params ?? {}).map(
    ([name, value]) => [`reason.${name}`, value] as const,
  );
  return reason === undefined ? {} : { reason: reason.code, ...Object.fromEntries(params) };
}

/** Replaces an evicted task. The replacement has no restart delay and does not count as a restart. */
export function replaceEvicted(
  slot: Slot,
  task: Task,
  context: { readonly input: ReconcileInput; readonly plan: TaskPlan; readonly unfit: Eviction },
): NewTask | undefined {
  const { input, plan, unfit } = context;
  const node = task.nodeId === undefined ? undefined : input.node(task.nodeId);
  const isReachable = unfit !== 'gone' && unfit !== 'down';
  const isForVolume = typeof unfit !== 'string';
  const reason = isForVolume ? unfit : unfitReason(unfit, node, input.service);
  const isLost = unfit === 'down';
  plan.stop.push({ taskId: task.id, desiredState: 'shutdown', reason, ...(isLost ? { isLost } : {}) });
  // A task of a global service is not rescheduled on another node.
  if (!isForVolume && (slot.nodeId !== undefined || !isReplaceable(serviceOfTask(input.service, task)))) {
    return undefined;
  }
  return defined({
    ...positionOf(slot),
    desiredState: isReachable ? 'ready' : 'running',
    restarts: task.restarts,
    loop: task.loop,
  });
}
