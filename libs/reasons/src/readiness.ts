import { isFailingReadiness, passesReadiness } from '@skep/model/task-readiness';

import type { NodeLookup, TaskFacts } from './facts.ts';
import { isActive, taskState } from './view-state.ts';

/** Whether tasks are running, and their readiness check keeps all traffic away from them. */
export function hasNoReadyTask(tasks: readonly TaskFacts[], nodeOf: NodeLookup): boolean {
  if (tasks.every(({ status }) => status.readiness === undefined)) {
    return false;
  }
  const running = tasks.filter(
    (task) =>
      task.status.state === 'running' &&
      isActive(task) &&
      taskState(task, nodeOf(task.nodeId ?? '')).family !== 'bad',
  );
  return running.length > 0 && !running.some(passesReadiness);
}

export const unreadyTaskOf = (tasks: readonly TaskFacts[]): TaskFacts | undefined =>
  tasks.find((task) => isActive(task) && isFailingReadiness(task));
