import { TASK_STATE_ORDER, isLostTask, slotOrNodeOf, type Node, type Task } from '@skep/model';

import { failoverStageOf } from '../failover/plan-failover.ts';
import { byNewest, isActive, isAlive, isRetired } from '../tasks/slot.ts';

/** Tasks are marked as orphaned after their node has been down this long, as in Swarm. */
export const ORPHAN_AFTER_MS = 24 * 3600 * 1000;

/**
 * How long a terminated task stays visible after it is marked for removal, so that clients can read its final state.
 */
const REMOVAL_DELAY_MS = 1000;
/** Deletion times are rounded up to this step, so that deletions are batched. */
const REMOVAL_STEP_MS = 50;

export interface ReapPlan {
  /** IDs of the tasks to delete. */
  readonly remove: string[];
  /** When the next task is due for deletion. */
  wakeAtMs?: number;
  /** IDs of the tasks whose node was removed, is powered off, or has been down for {@link ORPHAN_AFTER_MS}. */
  readonly orphan: string[];
}

export interface ReapInput {
  /** Tasks of one service. */
  readonly tasks: readonly Task[];
  readonly node: (id: string) => Node | undefined;
  /** Tasks kept per slot, including the running one: the cluster's `taskHistoryRetentionLimit`. */
  readonly historyLimit: number;
  readonly nowMs: number;
  /** The current run of a job. Its completed tasks are never deleted. */
  readonly jobIteration?: number;
  /** The runs of a scheduled job that are in progress. Each counts as a current run with its own slots. */
  readonly openRuns?: readonly number[];
  /** The tasks wait for their node without a time limit. */
  readonly isAtMostOnce?: boolean;
}

/**
 * The task reaper. Selects for deletion the tasks marked for removal that have terminated or were never assigned, and
 * the oldest terminated tasks of each slot beyond the history limit.
 */
export function planReap(input: ReapInput): ReapPlan {
  const plan: ReapPlan = { remove: [], orphan: [] };
  // Collects only slots that have a retired task. Most slots of a large service have none.
  const history = new Map<string, Task[]>();
  for (const task of input.tasks) {
    if (isOrphan(task, input)) {
      plan.orphan.push(task.id);
    }
    if (isRemovable(task, input.node)) {
      removeWhenDue(task, input.nowMs, plan);
    } else if (isRetired(task) && isOfExpiredRun(task, input)) {
      plan.remove.push(task.id);
    } else if (isRetired(task)) {
      history.set(historyKey(task, input), []);
    }
  }
  if (history.size === 0) {
    return plan;
  }
  for (const task of input.tasks) {
    if (!(isRetired(task) && isOfExpiredRun(task, input)) && !isRemovable(task, input.node)) {
      history.get(historyKey(task, input))?.push(task);
    }
  }
  for (const tasks of history.values()) {
    if (tasks.length > Math.max(1, input.historyLimit) || input.historyLimit === 0) {
      reapSlot(tasks, input, plan);
    }
  }
  return plan;
}

const isOfOpenRun = ({ jobIteration = 0 }: Task, { openRuns }: ReapInput): boolean =>
  openRuns?.includes(jobIteration) === true;

const historyKey = (task: Task, input: ReapInput): string =>
  isOfOpenRun(task, input) ? `${slotOrNodeOf(task)}/${String(task.jobIteration)}` : slotOrNodeOf(task);

/** The completed tasks of a job's current run are its result. */
const isResult = (task: Task, input: ReapInput): boolean =>
  task.status.state === 'complete' &&
  ((task.jobIteration ?? 0) === input.jobIteration || isOfOpenRun(task, input));

/** A job keeps as many runs as the history limit allows, including the current one. */
const isOfExpiredRun = (task: Task, input: ReapInput): boolean =>
  input.jobIteration !== undefined &&
  input.jobIteration - (task.jobIteration ?? 0) >= Math.max(1, input.historyLimit) &&
  !isOfOpenRun(task, input);

/** Whether a task is marked for removal and can have no container. */
function isRemovable(task: Task, node: ReapInput['node']): boolean {
  if (task.desiredState !== 'remove') {
    return false;
  }
  const hasReachedNode = TASK_STATE_ORDER[task.status.state] >= TASK_STATE_ORDER.assigned;
  const isRemovedWithNode =
    task.nodeId !== undefined && node(task.nodeId) === undefined && task.isLeased !== true;
  return !isAlive(task) || !hasReachedNode || isRemovedWithNode;
}

/** `updatedAtMs` is when the task terminated or was marked for removal, whichever was later. */
function removeWhenDue(task: Task, nowMs: number, plan: ReapPlan): void {
  const earliestMs = task.updatedAtMs + REMOVAL_DELAY_MS;
  const dueMs = isAlive(task) ? nowMs : Math.ceil(earliestMs / REMOVAL_STEP_MS) * REMOVAL_STEP_MS;
  if (dueMs <= nowMs) {
    plan.remove.push(task.id);
  } else {
    plan.wakeAtMs = Math.min(plan.wakeAtMs ?? dueMs, dueMs);
  }
}

/** Whether a user has declared that a task no longer runs. The lease of a removed node ends soon, so it is awaited. */
export const isKnownStopped = (task: Task, node: Node | undefined): boolean =>
  node === undefined ? task.isLeased !== true : node.status.isPoweredOff === true;

function isOrphan(task: Task, input: ReapInput): boolean {
  if (task.nodeId === undefined || !isAlive(task)) {
    return false;
  }
  const host = input.node(task.nodeId);
  if (isKnownStopped(task, host)) {
    return true;
  }
  const downSinceMs =
    host !== undefined && failoverStageOf(host) === 'down' ? host.status.sinceMs : undefined;
  return downSinceMs !== undefined && input.nowMs - downSinceMs >= ORPHAN_AFTER_MS && !isAwaited(task, input);
}

/** A replica without a replacement stays adoptable. A global task does not, or every dead node would keep its addresses. */
function isAwaited(task: Task, { tasks, isAtMostOnce }: ReapInput): boolean {
  const isReplacement = (other: Task): boolean =>
    other.slot === task.slot && isActive(other) && other.nodeId !== undefined;
  return isAtMostOnce === true || (isLostTask(task) && task.slot > 0 && !tasks.some(isReplacement));
}

function reapSlot(tasks: readonly Task[], input: ReapInput, plan: ReapPlan): void {
  const ordered = [...tasks].sort(byNewest);
  const liveCount = ordered.filter((task) => !isRetired(task)).length;
  // Keep at least one task: it decides whether the slot restarts. Without it, a finished task would rerun forever.
  let historyLeft = Math.max(liveCount === 0 ? 1 : 0, input.historyLimit - liveCount);
  for (const task of ordered) {
    if (!isRetired(task)) {
      continue;
    }
    if (historyLeft > 0) {
      historyLeft -= 1;
    } else if (!isResult(task, input)) {
      plan.remove.push(task.id);
    }
  }
}
