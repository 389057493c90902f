import { taskName, type NodeRow, type TaskRow } from '../../live/rows.ts';

/** Returns a task's name without the stack prefix, such as `web.3`, as the log viewer shows it. */
export function shortTaskName(
  task: Pick<TaskRow, 'id' | 'serviceName' | 'slot' | 'nodeId'>,
  node: NodeRow | undefined,
): string {
  return taskName(task, node).slice(task.serviceName.indexOf('_') + 1);
}
