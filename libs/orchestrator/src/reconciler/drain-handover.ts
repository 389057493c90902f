import { CRASH_LOOP_COUNT_MIN, hasExited, type Service, type Task } from '@skep/model';

import { fallbackOf, hasReleaseFailed } from '../tasks/good-revision.ts';
import { isReplaceable } from '../tasks/restart-policy.ts';
import { isActive, isAlive, isAvailable, isNodeReachable, isRunning, type Slot } from '../tasks/slot.ts';
import { isTaskCurrent } from '../tasks/spec-change.ts';
import { isQueuedRetry } from './retry-queue.ts';
import { rolloutPolicy } from './rollout-policy.ts';
import { isReadyToStart, keptTasks } from './slot-revisions.ts';
import { evictionCauseOf, isExcluded, isLastGoodTask, isUpToDate } from './task-fitness.ts';
import { wakeAt, type ReconcileInput, type TaskPlan } from './task-plan.ts';

/** How long a drain or a move waits for a replacement to run, in addition to the start period of its health check. */
const HANDOVER_TIMEOUT_MS = 300_000;

/** The scheduler's decision on a pending task does not trigger a reconcile pass, so it is polled. */
const POLL_MS = 500;

/** A prepared replacement can wait for another slot or service, whose changes do not trigger a pass. */
const BLOCKER_POLL_MS = 2_000;

/** A task that must leave its node, and keeps serving while its replacement is prepared. */
export interface Handover {
  readonly serving: Task;
  /** The slot has no replacement yet, and none has exhausted the restart policy. */
  readonly needsReplacement: boolean;
  /** The replacement is of the last good revision. */
  readonly isLastGood: boolean;
  /** The replacement may run before the serving task has stopped. */
  readonly mayOverlap: boolean;
}

/** The tasks of a slot besides the one that leaves. */
interface Successors {
  readonly others: readonly Task[];
  /** Those of the revision that the replacement must have. */
  readonly replacements: readonly Task[];
  readonly fallback: Service | undefined;
  readonly needsReplacement: boolean;
}

/** Returns the handover of a slot whose node is drained or no longer matches the constraints. Without one, the task is evicted. */
export function handoverOf(slot: Slot, input: ReconcileInput, plan: TaskPlan): Handover | undefined {
  const running = slot.tasks.filter((task) => isActive(task) && isRunning(task));
  // A task that is still starting is worth keeping only if no other one runs.
  const candidates = running.length > 0 ? running : slot.tasks;
  const excluded =
    input.service.spec.mode.type === 'replicated'
      ? candidates.findLast((task) => isExcluded(task, input) && evictionCauseOf(task, input) !== undefined)
      : undefined;
  const serving = excluded ?? running.find((task) => isOnDrainedNode(task, input));
  if (serving === undefined) {
    return undefined;
  }
  const successors = successorsOf(slot, serving, input);
  const { others, fallback, needsReplacement } = successors;
  const mayOverlap =
    excluded === undefined ||
    [input.service, fallback ?? input.service].every((each) => rolloutPolicy(each).order === 'start-first');
  // An unreachable node cannot stop its task, so a replacement that must not overlap waits for its return or failover.
  const isStuck = !mayOverlap && !isNodeReachable(input.node(serving.nodeId ?? ''));
  const isAwaited =
    excluded === undefined
      ? drainWaits(serving, successors, input, plan)
      : isStuck || !hasTakenOver(others, mayOverlap, input, plan);
  return isAwaited
    ? { serving, needsReplacement, isLastGood: fallback !== undefined, mayOverlap }
    : undefined;
}

function successorsOf(slot: Slot, serving: Task, input: ReconcileInput): Successors {
  const { service } = input;
  const fallback = hasReleaseFailed(service) || !isUpToDate(serving, input) ? fallbackOf(service) : undefined;
  const isOfRevision = (task: Task): boolean =>
    fallback === undefined ? isTaskCurrent(service, task) : isLastGoodTask(service, task);
  const others = slot.tasks.filter((task) => isActive(task) && task !== serving);
  const replacements = others.filter(isOfRevision);
  const [latest = serving] = slot.tasks;
  const needsReplacement = replacements.length === 0 && !(hasExited(latest) && isOfRevision(latest));
  return { others, replacements, fallback, needsReplacement };
}

/**
 * Whether a task keeps serving on a drained node until its replacement runs (update order `start-first`). A drain must
 * finish, so the task is stopped when the replacement is unschedulable, keeps failing or times out.
 */
function drainWaits(serving: Task, successors: Successors, input: ReconcileInput, plan: TaskPlan): boolean {
  const { service } = input;
  const { others, replacements, fallback, needsReplacement } = successors;
  const [replacement, surplus] = replacements;
  // A release that has not started in this slot may continue to try during the handover.
  const mayContinue = (task: Task): boolean =>
    fallback !== undefined &&
    !isRunning(task) &&
    (rolloutPolicy(service).order === 'start-first' || task.status.state !== 'ready');
  return (
    startsFirst(serving, { ...input, service: fallback ?? service }) &&
    surplus === undefined &&
    others.every((task) => task === replacement || mayContinue(task)) &&
    (replacement === undefined ? needsReplacement : isProgressing(replacement, input, plan))
  );
}

/**
 * Whether an excluded task can stop. As in an update, its replacement must have run for the monitor period, or be
 * prepared if the two must not overlap. There is no timeout, because no user has requested the stop.
 */
function hasTakenOver(
  others: readonly Task[],
  mayOverlap: boolean,
  input: ReconcileInput,
  plan: TaskPlan,
): boolean {
  const { service, node, nowMs } = input;
  const fit = others.filter((task) => isAlive(task) && evictionCauseOf(task, input) === undefined);
  const { current, outdated } = keptTasks(fit, input);
  return [current, outdated].some((task) => {
    if (task === undefined || !isNodeReachable(node(task.nodeId ?? ''))) {
      return false;
    }
    if (isAvailable(task)) {
      const provenAtMs = (task.startedAtMs ?? 0) + rolloutPolicy(service).monitorNs / 1e6;
      if (provenAtMs > nowMs) {
        wakeAt(plan, provenAtMs);
        // A settled service has no timers for slots whose tasks all run.
        plan.hasLinkedSlots = true;
      }
      return provenAtMs <= nowMs;
    }
    if (mayOverlap || task.status.state !== 'ready') {
      return false;
    }
    wakeAt(plan, nowMs + BLOCKER_POLL_MS);
    return isReadyToStart(task, input) && !isQueuedRetry(task, input);
  });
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
function startsFirst(task: Task, { service, eviction }: ReconcileInput): boolean {
  return (
    service.spec.mode.type === 'replicated' &&
    rolloutPolicy(service).order === 'start-first' &&
    isReplaceable(service) &&
    eviction?.(task) === undefined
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
