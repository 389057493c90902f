// A task proves itself by a report that its node sends after the monitor period. Time without a report proves nothing.
import { hasExited, revisionOf, type Service, type Task, type TaskStatus } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { hasSucceeded } from './restart-policy.ts';
import { rolloutPolicy } from './rollout-policy.ts';
import { isAvailable } from './slot.ts';

const monitorMsOf = (service: Service): number => rolloutPolicy(service).monitorNs / 1e6;

/** Whether a task has passed its monitor period. Without such a period, the report of its start is the proof. */
export const isProven = (service: Service, task: Task): boolean =>
  task.proof === 'confirmed' || (task.startedAtMs !== undefined && monitorMsOf(service) === 0);

/** Whether a task is proven and still fills its slot, or has done its work. */
export const hasPassed = (service: Service, task: Task): boolean =>
  (isAvailable(task) && isProven(service, task)) || hasSucceeded(service, task);

/** Whether a task ended within its monitor period, or before its node had confirmed the opposite. */
export function isFailure(service: Service, task: Task): boolean {
  if (!hasExited(task) || hasSucceeded(service, task) || isProven(service, task)) {
    return false;
  }
  const ranMs = (task.endedAtMs ?? 0) - (task.startedAtMs ?? Infinity);
  return task.proof === 'requested' || ranMs <= monitorMsOf(service);
}

/**
 * Returns the time until the proof of a task is to be requested, or undefined if it needs no request. The clock of a manager can
 * jump, so only the task of a good revision is judged by its stored start time.
 */
export function proofDelayOf(
  service: Service,
  task: Task,
  { nowMs, watchedMs }: { readonly nowMs: number; readonly watchedMs?: (task: Task) => number },
): number | undefined {
  if (task.proof !== undefined || !isAvailable(task) || isProven(service, task)) {
    return undefined;
  }
  const isKept =
    task.specVersion !== service.specVersion && revisionOf(service, task.specVersion).state === 'good';
  const ranMs = Math.max(
    watchedMs?.(task) ?? 0,
    isKept || watchedMs === undefined ? nowMs - (task.startedAtMs ?? 0) : 0,
  );
  return Math.ceil(monitorMsOf(service) - ranMs);
}

/** Stores a status that the task's node has reported. */
export function recordReport(tx: WriteTx, taskId: string, status: TaskStatus): void {
  tx.setTaskStatus(taskId, status);
  const task = tx.get('task', taskId);
  if (task?.proof === 'requested' && status.state === 'running' && isAvailable(task)) {
    tx.patch('task', taskId, { proof: 'confirmed' });
  }
}
