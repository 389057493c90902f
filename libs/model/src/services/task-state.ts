import { z } from 'zod';

/**
 * The task states in lifecycle order, as in swarmkit. The state only advances; a restart creates a new task. The gaps
 * between the numbers allow new states.
 */
export const TASK_STATE_ORDER = {
  new: 0,
  pending: 64,
  assigned: 192,
  accepted: 256,
  preparing: 320,
  ready: 384,
  starting: 448,
  running: 512,
  complete: 576,
  shutdown: 640,
  failed: 704,
  rejected: 768,
  remove: 800,
  orphaned: 832,
} as const;

export type TaskState = keyof typeof TASK_STATE_ORDER;

export const TaskState = z.enum(Object.keys(TASK_STATE_ORDER) as [TaskState, ...TaskState[]]);

export function compareTaskStates(a: TaskState, b: TaskState): number {
  return TASK_STATE_ORDER[a] - TASK_STATE_ORDER[b];
}

/**
 * Whether the task's container has exited or will never run: complete, shutdown, failed, rejected, remove, orphaned.
 */
export function isTerminalState(state: TaskState): boolean {
  return compareTaskStates(state, 'running') > 0;
}

/** Whether the task terminated without being shut down. */
export function hasExited(task: { readonly status: { readonly state: TaskState } }): boolean {
  const { state } = task.status;
  return state === 'failed' || state === 'rejected' || state === 'complete';
}

interface Wanted {
  readonly desiredState: TaskState;
  readonly lostAtMs?: number | undefined;
}

/** Whether a task holds a place in its slot: it is neither stopped nor lost. */
export const isActiveTask = (task: Wanted): boolean =>
  compareTaskStates(task.desiredState, 'running') <= 0 && task.lostAtMs === undefined;

/** Whether a task runs and is active. It receives new traffic if it also passes its readiness check. */
export const isServingTask = (task: Wanted & { readonly status: { readonly state: TaskState } }): boolean =>
  task.status.state === 'running' && isActiveTask(task);

/** The leader adds this reason to the status of a task whose node is down. The node's next report replaces the status. */
export const NODE_DOWN_REASON = 'node.down';

/** Whether a task's status predates the loss of its node. */
export function isStatusStale(status: { readonly reason?: { readonly code: string } | undefined }): boolean {
  return status.reason?.code === NODE_DOWN_REASON;
}
