import { TASK_STATE_ORDER, placeOf, type Node, type Task } from '@skep/model';

import { byNewest, isAlive, isOver } from './slot.ts';

/** After this long on a node that is down, tasks are given up (Swarm's 24 h). */
export const ORPHAN_AFTER_MS = 24 * 3600 * 1000;

/**
 * How long ended tasks can still be seen after they were told to vanish. Clients that wait for the end of a stack count
 * the ends they see, and wait for ever when the tasks go before they were counted.
 */
const REMOVED_KEPT_MS = 1000;
/** They go in steps, so that those that ended one after another go together. */
const REMOVED_STEP_MS = 50;

export interface ReapPlan {
  /** Tasks to forget. */
  readonly remove: string[];
  /** When the next task can be forgotten although nothing happens. */
  wakeAtMs?: number;
  /** Tasks whose node is gone for good, or has been down for a day. */
  readonly orphan: string[];
}

export interface ReapInput {
  /** Tasks of one service. */
  readonly tasks: readonly Task[];
  readonly node: (id: string) => Node | undefined;
  /** Tasks kept per slot, the one that runs included; the cluster's `taskHistoryRetentionLimit`. */
  readonly historyLimit: number;
  readonly nowMs: number;
  /** The run of a job: its completed tasks are its result and stay. */
  readonly jobIteration?: number;
}

/**
 * Which tasks can be forgotten: those marked for removal that ended a moment ago (or never reached a node), and the
 * oldest ended ones of a slot beyond the history limit.
 */
export function planReap(input: ReapInput): ReapPlan {
  const plan: ReapPlan = { remove: [], orphan: [] };
  // Only places with a task that is over have a history: nearly all tasks of a large service are the only one of theirs.
  const history = new Map<string, Task[]>();
  for (const task of input.tasks) {
    if (isOrphan(task, input)) {
      plan.orphan.push(task.id);
    }
    if (isRemovable(task, input.node)) {
      removeInTime(task, input.nowMs, plan);
    } else if (isOver(task) && isOfExpiredRun(task, input)) {
      plan.remove.push(task.id);
    } else if (isOver(task)) {
      history.set(placeOf(task), []);
    }
  }
  if (history.size === 0) {
    return plan;
  }
  for (const task of input.tasks) {
    if (!(isOver(task) && isOfExpiredRun(task, input)) && !isRemovable(task, input.node)) {
      history.get(placeOf(task))?.push(task);
    }
  }
  for (const tasks of history.values()) {
    if (tasks.length > Math.max(1, input.historyLimit) || input.historyLimit === 0) {
      reapSlot(tasks, input, plan);
    }
  }
  return plan;
}

/** The completed tasks of a job's current run are its result. */
const isResult = (task: Task, { jobIteration }: ReapInput): boolean =>
  task.status.state === 'complete' && (task.jobIteration ?? 0) === jobIteration;

/** A job keeps as many runs as the history limit allows, including the current one. */
const isOfExpiredRun = (task: Task, { jobIteration, historyLimit }: ReapInput): boolean =>
  jobIteration !== undefined && jobIteration - (task.jobIteration ?? 0) >= Math.max(1, historyLimit);

/** A task that was told to vanish and whose container cannot be there (any more). */
function isRemovable(task: Task, node: ReapInput['node']): boolean {
  if (task.desiredState !== 'remove') {
    return false;
  }
  const hasReachedNode = TASK_STATE_ORDER[task.status.state] >= TASK_STATE_ORDER.assigned;
  return !isAlive(task) || !hasReachedNode || (task.nodeId !== undefined && node(task.nodeId) === undefined);
}

/** The last change of such a task is its end or the word that it shall go, whichever came later. */
function removeInTime(task: Task, nowMs: number, plan: ReapPlan): void {
  const keptMs = task.updatedAtMs + REMOVED_KEPT_MS;
  const dueMs = isAlive(task) ? nowMs : Math.ceil(keptMs / REMOVED_STEP_MS) * REMOVED_STEP_MS;
  if (dueMs <= nowMs) {
    plan.remove.push(task.id);
  } else {
    plan.wakeAtMs = Math.min(plan.wakeAtMs ?? dueMs, dueMs);
  }
}

function isOrphan(task: Task, { node, nowMs }: ReapInput): boolean {
  if (task.nodeId === undefined || !isAlive(task)) {
    return false;
  }
  const host = node(task.nodeId);
  if (host === undefined) {
    return true;
  }
  const downSinceMs = host.status.state === 'down' ? host.status.sinceMs : undefined;
  return downSinceMs !== undefined && nowMs - downSinceMs >= ORPHAN_AFTER_MS;
}

function reapSlot(tasks: readonly Task[], input: ReapInput, plan: ReapPlan): void {
  const ordered = [...tasks].sort(byNewest);
  const kept = ordered.filter((task) => !isOver(task)).length;
  // The last end of a place says whether it is to run again: forgotten, a task that is done would begin anew for ever.
  let room = Math.max(kept === 0 ? 1 : 0, input.historyLimit - kept);
  for (const task of ordered) {
    if (!isOver(task)) {
      continue;
    }
    if (room > 0) {
      room -= 1;
    } else if (!isResult(task, input)) {
      plan.remove.push(task.id);
    }
  }
}
