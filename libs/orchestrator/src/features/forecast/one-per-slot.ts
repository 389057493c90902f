import { slotOrNodeOf, type Service, type Task } from '@skep/model';

import { isRunning } from '../../core/tasks/slot.ts';
import { isTaskCurrent } from '../../core/tasks/spec-change.ts';
import type { NodeSet } from '../../placement/scheduler/node-set.ts';

/**
 * Returns the task that represents each slot, and frees the resources of the others in `nodes`. During an update, a slot
 * has both its old task and the replacement. A running task comes first, and then one that the change keeps.
 */
export function onePerSlot(tasks: readonly Task[], after: Service | undefined, nodes: NodeSet): Task[] {
  const rank = (task: Task): number =>
    (isRunning(task) ? 2 : 0) + (after !== undefined && isTaskCurrent(after, task) ? 1 : 0);
  return [...Map.groupBy(tasks, slotOrNodeOf).values()].flatMap((slot) => {
    const [first, ...others] = slot.toSorted((a, b) => rank(b) - rank(a));
    others.forEach(({ id }) => nodes.unplace(id));
    return first ?? [];
  });
}
