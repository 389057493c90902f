import { isJobMode, type Node } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { matchesPlacement } from '../../core/tasks/node-fitness.ts';
import { nameOfNode } from '../../core/tasks/node-name.ts';
import { isActive, isAlive } from '../../core/tasks/slot.ts';

/** Returns a warning for each service that has tasks on a node, and whose constraints a change of that node has broken. */
export function exclusionWarnings(tx: ReadTx, before: Node, after: Node): string[] {
  const tasks = tx.tasksByNode(after.id).filter((task) => isActive(task) && isAlive(task));
  const name = nameOfNode(after);
  return [...new Set(tasks.map(({ serviceId }) => serviceId))]
    .flatMap((id) => tx.get('service', id)?.spec ?? [])
    .filter(({ task }) => matchesPlacement(before, task) && !matchesPlacement(after, task))
    .map(({ name: service, task, mode }) => {
      const constraints = (task.placement?.constraints ?? []).join(', ');
      const hasOtherNode = tx
        .list('node')
        .some(
          (node) =>
            node.status.state === 'ready' &&
            node.spec.availability === 'active' &&
            matchesPlacement(node, task),
        );
      const outcome = hasOtherNode
        ? `its tasks leave ${name} when they have been replaced`
        : `no other node matches, so its tasks stay on ${name} and cannot restart`;
      return `${name} no longer satisfies the constraints of service ${service} (${constraints}); ${isJobMode(mode) ? 'its running tasks finish there' : outcome}`;
    })
    .sort();
}
