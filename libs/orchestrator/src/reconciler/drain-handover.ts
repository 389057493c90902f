import { CRASH_LOOP_COUNT_MIN, hasExited, type Task } from '@skep/model';

import { fallbackOf, hasReleaseFailed } from '../tasks/good-revision.ts';
import { isReplaceable } from '../tasks/restart-policy.ts';
import { isRunning, isActive, type Slot } from '../tasks/slot.ts';
import { isTaskCurrent } from '../tasks/spec-change.ts';
import { rolloutPolicy } from './rollout-policy.ts';
import { isLastGoodTask, isUpToDate } from './task-fitness.ts';
import { wakeAt, type ReconcileInput, type TaskPlan } from './task-plan.ts';

/** How long a drain or a move waits for a replacement to run, in addition to the start period of its health check. */
const HANDOVER_TIMEOUT_MS = 300_000;

/** The scheduler's decision on a pending task does not trigger a reconcile pass, so it is polled. */
const POLL_MS = 500;

export interface Handover {
  readonly serving: Task;
  readonly replacement: Task | undefined;
  /** The replacement is of the last good revision. */
  readonly isLastGood: boolean;
}

/**
 * Returns the task that keeps serving on a drained node until its replacement runs (update order `start-first`). A
 * drain must finish, so the task is stopped when the replacement is unschedulable, keeps failing or times out.
 */
export function handoverOf(slot: Slot, input: ReconcileInput, plan: TaskPlan): Handover | undefined {
  const { service } = input;
  const active = slot.tasks.filter(isActive);
  const serving = active.find((task) => isRunning(task) && isOnDrainedNode(task, input));
  if (serving === undefined) {
    return undefined;
  }
  const fallback = hasReleaseFailed(service) || !isUpToDate(serving, input) ? fallbackOf(service) : undefined;
  const isOfRevision = (task: Task): boolean =>
    fallback === undefined ? isTaskCurrent(service, task) : isLastGoodTask(service, task);
  const others = active.filter((task) => task !== serving);
  const [replacement, surplus] = others.filter(isOfRevision);
  // A release that has not started in this slot may continue to try during the handover.
  const mayContinue = (task: Task): boolean =>
    fallback !== undefined &&
    !isRunning(task) &&
    (rolloutPolicy(service).order === 'start-first' || task.status.state !== 'ready');
  if (
    !startsFirst(serving, { ...input, service: fallback ?? service }) ||
    surplus !== undefined ||
    !others.every((task) => isOfRevision(task) || mayContinue(task))
  ) {
    return undefined;
  }
  const [latest = serving] = slot.tasks;
  const isAwaited =
    replacement === undefined
      ? !(hasExited(latest) && isOfRevision(latest))
      : isProgressing(replacement, input, plan);
  return isAwaited ? { serving, replacement, isLastGood: fallback !== undefined } : undefined;
}

/**
 * Returns the task that keeps serving while a rebalance starts its replacement. Unlike a drain, a move may fail, so the
 * rebalance decides which of the two tasks stops; see `advanceMoves`.
 */
export function movingTask(slot: Slot, { service }: ReconcileInput): Task | undefined {
  const active = slot.tasks.filter(isActive);
  const old = active.find(({ id }) => active.some(({ replaces }) => replaces === id));
  const isPair = active.length === 2 && active.every((task) => isTaskCurrent(service, task));
  return isPair && old !== undefined && isRunning(old) ? old : undefined;
}

/** Returns the time by which a replacement must be running. */
export const handoverDeadlineMs = ({ createdAtMs, spec }: Task): number =>
  createdAtMs + HANDOVER_TIMEOUT_MS + (spec.container.healthcheck?.startPeriodNs ?? 0) / 1e6;

function isOnDrainedNode({ nodeId = '' }: Task, input: ReconcileInput): boolean {
  const node = input.node(nodeId);
  return node?.spec.availability === 'drain' && node.status.state !== 'down';
}

/** The rollout policy is `stop-first` for services that write to a volume. */
function startsFirst(task: Task, { service, eviction, canOverlap }: ReconcileInput): boolean {
  return (
    service.spec.mode.type === 'replicated' &&
    rolloutPolicy(service).order === 'start-first' &&
    isReplaceable(service) &&
    eviction?.(task) === undefined &&
    canOverlap?.() === true
  );
}

function isProgressing(task: Task, { nowMs }: ReconcileInput, plan: TaskPlan): boolean {
  const { status, nodeId, loop } = task;
  const hasNoNode =
    status.state === 'pending' && status.err !== undefined && status.reason?.code !== 'sched.adoption';
  const deadlineMs = handoverDeadlineMs(task);
  if (isRunning(task) || hasNoNode || (loop?.count ?? 0) >= CRASH_LOOP_COUNT_MIN || nowMs >= deadlineMs) {
    return false;
  }
  wakeAt(plan, nodeId === undefined ? nowMs + POLL_MS : deadlineMs);
  return true;
}
