import type { Service } from '@skep/model';

import { isAlive, isWanted, type Slot } from './slot.ts';

/**
 * Returns the IDs of the tasks that exceed a lowered `maxReplicasPerNode`. The old and new task of a slot count as one
 * replica.
 */
export function crowdedTasks(service: Service, slots: readonly Slot[]): ReadonlySet<string> {
  const crowded = new Set<string>();
  const { mode, task: wanted } = service.spec;
  const limit = mode.type === 'replicated' ? (wanted.placement?.maxReplicasPerNode ?? 0) : 0;
  const placesByNode = new Map<string, number>();
  for (const { tasks } of limit > 0 ? slots : []) {
    const here = tasks.filter((task) => isWanted(task) && isAlive(task) && task.nodeId !== undefined);
    for (const nodeId of new Set(here.map((task) => task.nodeId ?? ''))) {
      const places = (placesByNode.get(nodeId) ?? 0) + 1;
      placesByNode.set(nodeId, places);
      if (places > limit) {
        here.filter((task) => task.nodeId === nodeId).forEach(({ id }) => crowded.add(id));
      }
    }
  }
  return crowded;
}
