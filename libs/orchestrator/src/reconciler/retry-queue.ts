import { isServingTask, slotOrNodeOf, type Task } from '@skep/model';

import { isActive, isAlive } from '../tasks/slot.ts';
import { rolloutPolicy } from './rollout-policy.ts';
import type { ReconcileInput } from './task-plan.ts';

const queues = new WeakMap<ReconcileInput, ReadonlySet<Task>>();

/** Whether a task was created outside the batches of a rollout: it follows a failed one, or belongs to a handover. */
const isUnbatched = ({ loop, generation }: Task): boolean => loop !== undefined || generation !== undefined;

/** Whether a retry, or the replacement in a handover, is prepared to start. */
export const isPreparedRetry = (task: Task): boolean =>
  isUnbatched(task) && task.desiredState === 'ready' && task.status.state === 'ready';

/**
 * Whether a retry must wait before its old task is stopped. An update that tolerates failures moves on from a rejected
 * slot, so all slots can become ready together when a missing image appears. So can the handovers from one node.
 * `input` must have the tasks of all slots.
 */
export function isQueuedRetry(task: Task, input: ReconcileInput): boolean {
  if (!isPreparedRetry(task)) {
    return false;
  }
  const queue = queues.get(input) ?? new Set(queuedRetries(input));
  queues.set(input, queue);
  return queue.has(task);
}

function queuedRetries({ service, tasks }: ReconcileInput): Task[] {
  const { parallelism } = rolloutPolicy(service);
  const retries: Task[] = [];
  let busy = 0;
  for (const slot of Map.groupBy(tasks, slotOrNodeOf).values()) {
    const attempts = slot.filter(({ specVersion }) => specVersion === service.specVersion);
    const next = attempts.find((task) => isActive(task) && isAlive(task) && !isServingTask(task));
    if (next !== undefined && isUnbatched(next) && slot.some(isServingTask)) {
      retries.push(next);
    } else if (next !== undefined && attempts.every(({ status }) => status.state !== 'failed')) {
      busy += 1;
    }
  }
  const prepared = retries
    .filter(isPreparedRetry)
    .sort((a, b) => (a.startAfterMs ?? 0) - (b.startAfterMs ?? 0));
  return parallelism === 0 ? [] : prepared.slice(Math.max(0, parallelism - busy));
}
