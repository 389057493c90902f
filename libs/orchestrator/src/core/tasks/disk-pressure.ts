import { conditionOf, type Node, type Task } from '@skep/model';

import { isRunning } from './slot.ts';

export const hasDiskPressure = (node: Node | undefined): boolean =>
  conditionOf(node, 'diskPressure') !== undefined;

/** Whether a task runs on a node under disk pressure. */
export function isOnFullDisk(task: Task, node: (id: string) => Node | undefined): boolean {
  return isRunning(task) && task.nodeId !== undefined && hasDiskPressure(node(task.nodeId));
}
