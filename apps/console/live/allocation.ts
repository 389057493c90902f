import { isEnded } from '@skep/reasons';

import type { NodeRow, ServiceRow, TaskRow } from './rows.ts';

export interface Allocation {
  readonly capacity: number;
  readonly reserved: number;
}

/** Returns the capacity and reservations of the ready nodes, in nano-CPUs and bytes. */
export function clusterAllocation(
  nodes: readonly NodeRow[],
  tasks: readonly TaskRow[],
  specOf: (task: TaskRow) => ServiceRow['spec']['task'] | undefined,
): { readonly cpu: Allocation; readonly memory: Allocation } {
  const ready = new Set(nodes.filter((node) => node.status.state === 'ready').map((node) => node.id));
  let cpuCapacity = 0;
  let memoryCapacity = 0;
  for (const node of nodes) {
    if (ready.has(node.id)) {
      cpuCapacity += node.description?.resources.nanoCpus ?? 0;
      memoryCapacity += node.description?.resources.memoryBytes ?? 0;
    }
  }
  let cpu = 0;
  let memory = 0;
  for (const task of tasks) {
    if (task.nodeId === undefined || !ready.has(task.nodeId) || isEnded(task)) {
      continue;
    }
    const reservations = specOf(task)?.resources?.reservations;
    cpu += reservations?.nanoCpus ?? 0;
    memory += reservations?.memoryBytes ?? 0;
  }
  return {
    cpu: { capacity: cpuCapacity, reserved: cpu },
    memory: { capacity: memoryCapacity, reserved: memory },
  };
}
