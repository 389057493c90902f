import type { TaskFacts } from './facts.ts';
import { isEnded, isActive } from './view-state.ts';

/** The tasks of one replica: a numbered slot, or one node of a global service. `current` is the newest active task. */
export interface Slot {
  readonly key: string;
  readonly slot: number;
  readonly nodeId: string | undefined;
  readonly current: TaskFacts | undefined;
  /** The newest active task that runs. During a start-first update it can be older than `current`. */
  readonly serving: TaskFacts | undefined;
  readonly history: readonly TaskFacts[];
}

function newestFirst(a: TaskFacts, b: TaskFacts): number {
  return b.createdAtMs - a.createdAtMs || (a.id < b.id ? 1 : -1);
}

export function slotKeyOf(task: Pick<TaskFacts, 'slot' | 'nodeId' | 'id'>): string {
  return task.slot > 0 ? String(task.slot) : (task.nodeId ?? task.id);
}

/** Groups a service's tasks by slot, sorted by slot number or, for a global service, by node ID. */
export function slotsOf(tasks: readonly TaskFacts[]): readonly Slot[] {
  const slots = [...Map.groupBy(tasks, slotKeyOf)].map(([key, group]): Slot => {
    const sorted = group.toSorted(newestFirst);
    const current = sorted.find((task) => isActive(task)) ?? sorted.find((task) => !isEnded(task));
    const first = sorted[0];
    return {
      key,
      slot: first?.slot ?? 0,
      nodeId: first?.nodeId,
      current,
      serving: sorted.find((task) => isActive(task) && task.status.state === 'running'),
      history: sorted.filter((task) => task !== current),
    };
  });
  return slots.toSorted((a, b) => a.slot - b.slot || (a.key < b.key ? -1 : 1));
}
