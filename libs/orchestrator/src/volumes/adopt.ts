import { compareTaskStates, type Task } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { byNewest, isAlive, isActive } from '../tasks/slot.ts';
import { volumesInUse } from './holds.ts';
import { bindTask } from './place.ts';
import { VolumeIndex } from './volume-index.ts';

const isAssigned = (task: Task): boolean =>
  isActive(task) && isAlive(task) && compareTaskStates(task.status.state, 'assigned') >= 0;

/**
 * Binds every slot to the node where its task runs. This covers tasks that a leader of an older version placed. With
 * `withEnded`, a slot whose volumes have no record is bound to the node where it last ran.
 */
export function adoptTasks(tx: WriteTx, { withEnded = false }: { readonly withEnded?: boolean } = {}): void {
  const index = new VolumeIndex(tx);
  const isUnknown = (task: Task): boolean => !volumesInUse(tx, task).some((name) => index.isKnown(name));
  const tasks = tx
    .list('task')
    .filter((task) => task.spec.container.mounts !== undefined)
    .filter((task) => isAssigned(task) || (withEnded && task.startedAtMs !== undefined && isUnknown(task)))
    // The last binding of a slot wins.
    .sort((a, b) => Number(isAssigned(a)) - Number(isAssigned(b)) || byNewest(b, a));
  for (const task of tasks) {
    const service = tx.get('service', task.serviceId);
    if (service !== undefined && task.nodeId !== undefined) {
      bindTask(index, service, { ...task, nodeId: task.nodeId });
    }
  }
  index.write(tx);
}
