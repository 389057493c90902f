// The console imports this module, so it must not load zod.
import type { TaskState } from '../services/task-state.ts';

interface MaybeLost {
  readonly lostAtMs?: number | undefined;
}

/** Whether a task has left its slot with its node, but keeps running there and can be adopted; see `Task.lostAtMs`. */
export const isLostTask = ({ lostAtMs }: MaybeLost): boolean => lostAtMs !== undefined;

/** Returns the desired state that clients see. They must not count a lost task as a replica. */
export const shownDesiredState = (task: MaybeLost & { readonly desiredState: TaskState }): TaskState =>
  isLostTask(task) ? 'shutdown' : task.desiredState;
