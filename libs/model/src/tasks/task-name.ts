import { oneOffKindOf } from './one-off.ts';
import type { Task } from './task.ts';

/** Returns a task's slot number, or its node ID for a global service. */
export function slotOrNodeOf({ slot, nodeId }: Pick<Task, 'slot' | 'nodeId'>): string {
  return slot > 0 ? String(slot) : (nodeId ?? '');
}

/**
 * Returns the name of a task and its container, `<service>.<slot or node ID>.<task ID>`: `web.1.8zkw...`. A one-off
 * task is `web.run.8zkw...`.
 */
export function taskNameOf(task: Pick<Task, 'serviceName' | 'slot' | 'nodeId' | 'id' | 'oneOff'>): string {
  return `${task.serviceName}.${oneOffKindOf(task) ?? slotOrNodeOf(task)}.${task.id}`;
}
