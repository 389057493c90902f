import type { Service, Task } from '@skep/model';

import { isAlive, isActive, type Slot } from './slot.ts';

/**
 * Returns the IDs of tasks over a lowered `maxReplicasPerNode`. A slot's old and new task count as one replica. New tasks
 * stay first, because the last good revision restarts under its own limit.
 */
export function tasksOverNodeLimit(service: Service, slots: readonly Slot[]): ReadonlySet<string> {
  const excess = new Set<string>();
  const { mode, task: taskSpec } = service.spec;
  const limit = mode.type === 'replicated' ? (taskSpec.placement?.maxReplicasPerNode ?? 0) : 0;
  const replicas = (limit > 0 ? slots : []).flatMap(({ tasks }) => {
    const active = tasks.filter((task) => isActive(task) && isAlive(task) && task.nodeId !== undefined);
    return [...Map.groupBy(active, ({ nodeId }) => nodeId)];
  });
  const rank = (tasks: readonly Task[]): number =>
    tasks.some(({ specVersion }) => specVersion === service.specVersion) ? 0 : 1;
  const countByNode = new Map<string | undefined, number>();
  for (const [nodeId, tasks] of replicas.sort(([, a], [, b]) => rank(a) - rank(b))) {
    const count = (countByNode.get(nodeId) ?? 0) + 1;
    countByNode.set(nodeId, count);
    if (count > limit) {
      tasks.forEach(({ id }) => excess.add(id));
    }
  }
  return excess;
}
