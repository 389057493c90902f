import { compareTaskStates, isNodeLocal, volumeIdOf, type Task } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { claimsOf, identityOf } from '../../core/tasks/claims.ts';
import { isAlive, isActive } from '../../core/tasks/slot.ts';
import { VolumeIndex, hasUser } from './volume-index.ts';

const isAssigned = (task: Task): boolean =>
  isActive(task) && isAlive(task) && compareTaskStates(task.status.state, 'assigned') >= 0;

/**
 * Binds the tasks of these nodes whose volume has no record there. The removal of an unused record has no precondition,
 * so it can race with the assignment of a task that relies on that record.
 */
export function restoreBindings(tx: WriteTx, nodeIds: readonly string[]): void {
  const index = new VolumeIndex(tx);
  // On any other node, an operator may have removed the record on purpose.
  const nodes = nodeIds
    .flatMap((id) => tx.get('node', id) ?? [])
    .filter(({ status }) => status.state === 'ready');
  for (const node of nodes) {
    for (const task of tx.tasksByNode(node.id).filter(isAssigned)) {
      const service = tx.get('service', task.serviceId);
      if (service === undefined) {
        continue;
      }
      const user = { service: service.spec.name, slot: task.slot };
      const isUnbound = (name: string): boolean =>
        tx.get('volume', volumeIdOf(node.id, name)) === undefined &&
        (task.slot === 0 || !index.copies(name).some((copy) => hasUser(copy, user)));
      claimsOf(service, task, identityOf(node))
        .filter((claim) => isNodeLocal(claim) && claim.isFound !== true && isUnbound(claim.name))
        .forEach(({ name }) => index.bind(service, task.slot, { name, nodeId: node.id }));
    }
  }
  index.write(tx);
}
