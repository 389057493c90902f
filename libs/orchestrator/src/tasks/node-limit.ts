import type { Service } from '@skep/model';

import { isAlive, isActive, type Slot } from './slot.ts';

/** Returns the IDs of tasks over a lowered `maxReplicasPerNode`. A slot's old and new task count as one replica. */
export function tasksOverNodeLimit(service: Service, slots: readonly Slot[]): ReadonlySet<string> {
  const excess = new Set<string>();
  const { mode, task: taskSpec } = service.spec;
  const limit = mode.type === 'replicated' ? (taskSpec.placement?.maxReplicasPerNode ?? 0) : 0;
  const replicasByNode = new Map<string, number>();
  for (const { tasks } of limit > 0 ? slots : []) {
    const active = tasks.filter((task) => isActive(task) && isAlive(task) && task.nodeId !== undefined);
    for (const nodeId of new Set(active.map((task) => task.nodeId ?? ''))) {
      const replicas = (replicasByNode.get(nodeId) ?? 0) + 1;
      replicasByNode.set(nodeId, replicas);
      if (replicas > limit) {
        active.filter((task) => task.nodeId === nodeId).forEach(({ id }) => excess.add(id));
      }
    }
  }
  return excess;
}
