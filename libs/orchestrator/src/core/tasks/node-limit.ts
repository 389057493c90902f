import type { Service, Task } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { isAlive, isActive, slotsByNumber, type Slot } from './slot.ts';

const nodeLimitOf = ({ spec: { mode, task } }: Service): number =>
  mode.type === 'replicated' ? (task.placement?.maxReplicasPerNode ?? 0) : 0;

/**
 * Returns the IDs of tasks over a lowered `maxReplicasPerNode`. A slot's old and new task count as one replica. New tasks
 * stay first, because the last good revision restarts under its own limit.
 */
export function tasksOverNodeLimit(service: Service, slots: readonly Slot[]): ReadonlySet<string> {
  const excess = new Set<string>();
  const limit = nodeLimitOf(service);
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

/** Whether one of the nodes of these tasks has more replicas of the service than `maxReplicasPerNode` allows. */
export function isOnCrowdedNode(tx: ReadTx, service: Service, tasks: readonly Task[]): boolean {
  const nodeIds =
    nodeLimitOf(service) === 0 ? [] : tasks.filter(isActive).flatMap(({ nodeId }) => nodeId ?? []);
  return [...new Set(nodeIds)].some((nodeId) => {
    const replicas = tx.tasksByNode(nodeId).filter(({ serviceId }) => serviceId === service.id);
    return tasksOverNodeLimit(service, slotsByNumber(replicas)).size > 0;
  });
}
