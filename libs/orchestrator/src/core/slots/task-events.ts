import { formatDurationMs } from '@skep/kernel';
import { type CrashLoop, type Task, type TaskReason } from '@skep/model';

import { slotName } from '../tasks/slot.ts';
import { type PlannedEvent } from './task-plan.ts';

/** Recorded once per crash loop, even if every exit code is 0, which no other event reports. */
export function loopEvent(task: Task, { count, sinceMs, lastMs, exitCode }: CrashLoop): PlannedEvent {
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

export function failureEvents(task: Task): PlannedEvent[] {
  if (task.status.state !== 'failed' && task.status.state !== 'rejected') {
    return [];
  }
  return [
    {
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
    },
  ];
}

/** Flattens a reason into event attributes, so that clients can localize the event. */
function reasonAttributes(reason: TaskReason | undefined): Record<string, string> {
  const params = Object.entries(reason?.params ?? {}).map(
    ([name, value]) => [`reason.${name}`, value] as const,
  );
  return reason === undefined ? {} : { reason: reason.code, ...Object.fromEntries(params) };
}

export function gaveUpEvent({ id, serviceName }: Task, attempts: number): PlannedEvent {
  return {
    action: 'task.gave-up',
    severity: 'error',
    taskId: id,
    message: `${serviceName}: stopped restarting after ${String(attempts)} attempts`,
    attributes: { n: String(attempts) },
  };
}

export function leaseExpiredEvent(task: Task, node: string): PlannedEvent {
  return {
    action: 'task.fenced',
    severity: 'warning',
    taskId: task.id,
    message: `${slotName(task)}: stopped, because ${node} could not renew its lease`,
    attributes: { service: task.serviceName, slot: String(task.slot), node },
  };
}
