import {
  compareTaskStates,
  originServiceIdOf,
  volumeIdOf,
  type Service,
  type Task,
  type TaskReason,
  type Volume,
  type VolumeTransfer,
} from '@skep/model';
import type { ReadTx } from '@skep/store';

import { claimsOf, identityOf } from '../../core/tasks/claims.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import { isAlive } from '../../core/tasks/slot.ts';
import { faultOf, hasUsers } from './copy-problems.ts';
import type { VolumeIndex } from './volume-index.ts';

/** Whether a transfer has reached the phases in which no task may use its volumes. */
export const isStoppingTasks = ({ phase }: VolumeTransfer): boolean =>
  phase === 'stopping' || phase === 'syncing' || phase === 'switching';

/** The node whose copy must not change: the source of a move, or the target of a restore. */
export const heldNodeOf = ({ backup, fromNodeId = '', toNodeId }: VolumeTransfer): string =>
  backup === undefined ? fromNodeId : toNodeId;

/** The names of the volumes that a task uses on its node. Empty until it is assigned. */
export function volumesInUse(
  tx: ReadTx,
  task: Task,
  service = tx.get('service', originServiceIdOf(task)),
): string[] {
  const hasNone = task.spec.container.mounts === undefined && service?.foundData === undefined;
  if (hasNone || compareTaskStates(task.status.state, 'assigned') < 0) {
    return [];
  }
  const node = tx.get('node', task.nodeId ?? '');
  return service === undefined
    ? []
    : claimsOf(service, task, node && identityOf(node)).map(({ name }) => name);
}

/** Returns the tasks on a node that use one of the volumes, among those that `isIncluded` accepts. */
export function tasksOn(
  tx: ReadTx,
  nodeId: string,
  names: readonly string[],
  isIncluded: (task: Task) => boolean = () => true,
): Task[] {
  return tx
    .tasksByNode(nodeId)
    .filter((task) => isIncluded(task) && volumesInUse(tx, task).some((name) => names.includes(name)));
}

export const liveTasksOn = (tx: ReadTx, nodeId: string, names: readonly string[]): Task[] =>
  tasksOn(tx, nodeId, names, isAlive);

/** A task from a restored cluster state that has yet to start would create a volume that has since moved. */
const isUnsafe = (copy: Volume, { status }: Task): boolean =>
  hasUsers(copy) &&
  (faultOf(copy) !== undefined || (copy.expectedDataId !== undefined && status.state !== 'running'));

/** Why a task must stop because of one of its volumes; undefined when it may continue. */
export function evictionOf(index: VolumeIndex, service: Service, task: Task): TaskReason | undefined {
  const { tx } = index;
  const nodeId = task.nodeId ?? '';
  for (const volume of volumesInUse(tx, task, service)) {
    const transfer = index
      .activeTransfers()
      .find(
        (each) =>
          isStoppingTasks(each) &&
          heldNodeOf(each) === nodeId &&
          each.volumes.some(({ name }) => name === volume),
      );
    if (transfer !== undefined) {
      return { code: 'volume.transfer', params: { volume, node: nodeTitle(tx, transfer.toNodeId) } };
    }
    const copy = tx.get('volume', volumeIdOf(nodeId, volume));
    if (copy !== undefined && copy.stale === undefined && isUnsafe(copy, task)) {
      return { code: 'volume.held', params: { volume, node: nodeTitle(tx, nodeId) } };
    }
    if (copy?.stale !== undefined) {
      return { code: 'volume.replaced', params: { volume, node: nodeTitle(tx, nodeId) } };
    }
  }
  return undefined;
}
