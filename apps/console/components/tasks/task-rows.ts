import { isTaskEnterable } from '@skep/model/task-readiness';
import { isEnded, taskState } from '@skep/reasons';

import type { NodeRow, TaskRow } from '../../live/rows.ts';

function isUnknown(task: TaskRow, node: NodeRow | undefined): boolean {
  return taskState(task, node).label === 'task.unknown';
}

/** Orders tasks by service and slot, with the newest of a slot first. Ended tasks come last. */
export function compareTasks(a: TaskRow, b: TaskRow): number {
  return (
    Number(isEnded(a)) - Number(isEnded(b)) ||
    a.serviceName.localeCompare(b.serviceName) ||
    a.slot - b.slot ||
    b.createdAtMs - a.createdAtMs
  );
}

/** Returns when a task entered its displayed state. A task becomes unknown when its node is lost. */
export function stateSinceMs(task: TaskRow, node: NodeRow | undefined): number {
  return (isUnknown(task, node) ? node?.status.sinceMs : undefined) ?? task.status.atMs;
}

/** Returns the key of the message that explains why no shell can be opened in a task. */
export function shellBlocker(
  task: TaskRow,
  node: NodeRow | undefined,
): 'shellNeedsRunning' | 'shellNeedsNode' | undefined {
  if (!isTaskEnterable(task)) {
    return 'shellNeedsRunning';
  }
  return isUnknown(task, node) ? 'shellNeedsNode' : undefined;
}
