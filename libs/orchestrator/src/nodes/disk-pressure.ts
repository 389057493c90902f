import { conditionOf, slotOrNodeOf, type Node, type Task } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { byNewest, isRunning, isActive } from '../tasks/slot.ts';

export const hasDiskPressure = (node: Node | undefined): boolean =>
  conditionOf(node, 'diskPressure') !== undefined;

/** Whether a task runs on a node under disk pressure. */
export function isOnFullDisk(task: Task, node: (id: string) => Node | undefined): boolean {
  return isRunning(task) && task.nodeId !== undefined && hasDiskPressure(node(task.nodeId));
}

/**
 * Returns the node under disk pressure that a task may use if no other node fits: the node where its slot last ran,
 * provided nothing runs in the slot. Otherwise a crash or reboot would take down a service whose volume is there.
 */
export function restartNodeOf(tx: ReadTx, task: Task): string | undefined {
  const others = tx
    .tasksBySlot(task.serviceId, slotOrNodeOf(task))
    .filter((other) => other.id !== task.id && other.nodeId !== undefined && other.desiredState !== 'remove')
    .filter((other) => other.jobIteration === task.jobIteration)
    .filter((other) => task.nodeId === undefined || other.nodeId === task.nodeId);
  const [last] = others.filter(({ startedAtMs }) => startedAtMs !== undefined).sort(byNewest);
  const isServed = others.some((other) => isActive(other) && isRunning(other));
  return last?.nodeId === undefined || isServed || !hasDiskPressure(tx.get('node', last.nodeId))
    ? undefined
    : last.nodeId;
}
