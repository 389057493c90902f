import type { Task } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { rolloutPolicy } from '../reconciler/rollout-policy.ts';
import { isActive } from '../tasks/slot.ts';

/** Whether a service has an update in which the old and the new task of a slot never run at the same time. */
export function stopsFirst(tx: ReadTx, serviceId: string): boolean {
  const service = tx.get('service', serviceId);
  return service?.updateStatus !== undefined && rolloutPolicy(service).order === 'stop-first';
}

/**
 * Returns the IDs of each task's alternates: the tasks of another revision in its slot, in a stop-first update. Only one
 * of them runs at a time, so a task may be placed on the resources that its alternates hold.
 */
export function alternatesOf(
  tx: ReadTx,
  serviceId: string,
  tasks: readonly Task[],
): ReadonlyMap<string, readonly string[]> {
  const entries = (stopsFirst(tx, serviceId) ? tasks : []).map((task) => {
    const others = task.slot === 0 ? tx.tasksByNode(task.nodeId ?? '') : tx.tasksBySlot(serviceId, task.slot);
    const ids = others
      .filter(
        (other) => other.serviceId === serviceId && isActive(other) && other.specVersion !== task.specVersion,
      )
      .filter((other) => task.desiredState === 'ready' || other.desiredState === 'ready')
      .map(({ id }) => id);
    return [task.id, ids] as const;
  });
  return new Map(entries.filter(([, ids]) => ids.length > 0));
}
