import { slotOrNodeOf, type Task } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { rolloutPolicy } from '../../core/tasks/rollout-policy.ts';
import { sidecarTasksOf, targetTaskOf } from '../../core/tasks/sidecars.ts';
import { isActive } from '../../core/tasks/slot.ts';

/** Whether a service has an update in which the old and the new task of a slot never run at the same time. */
export function stopsFirst(tx: ReadTx, serviceId: string): boolean {
  const service = tx.get('service', serviceId);
  return service?.updateStatus !== undefined && rolloutPolicy(service).order === 'stop-first';
}

/**
 * Returns the IDs of each task's alternates: the tasks of another revision in its slot, in a stop-first update. Only one
 * of them runs at a time, so a task may be placed on the resources that its alternates hold.
 */
export function alternatesOf(tx: ReadTx, tasks: readonly Task[]): ReadonlyMap<string, readonly string[]> {
  const entries = tasks.map((task) => {
    // A target and its sidecars are replaced as one.
    const target = targetTaskOf(tx, task);
    const ids = [...slotAlternatesOf(tx, task), ...(target === undefined ? [] : slotAlternatesOf(tx, target))]
      .flatMap((other) => [other, ...sidecarTasksOf(tx, other)])
      .map(({ id }) => id);
    return [task.id, ids] as const;
  });
  return new Map(entries.filter(([, ids]) => ids.length > 0));
}

function slotAlternatesOf(tx: ReadTx, task: Task): Task[] {
  const { serviceId, specVersion, targetTaskId } = task;
  if (!stopsFirst(tx, serviceId)) {
    return [];
  }
  return tx
    .tasksBySlot(serviceId, slotOrNodeOf(task))
    .filter((other) => other.targetTaskId === targetTaskId)
    .filter((other) => isActive(other) && other.specVersion !== specVersion)
    .filter((other) => task.desiredState === 'ready' || other.desiredState === 'ready');
}
