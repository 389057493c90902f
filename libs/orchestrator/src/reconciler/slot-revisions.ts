import { isDeepEqual } from '@skep/kernel';
import {
  compareTaskStates,
  hasExited,
  isUpdatePaused,
  isUpdating,
  type Service,
  type Task,
} from '@skep/model';

import { matchesPlacement } from '../nodes/node-fitness.ts';
import { replicasIn } from '../tasks/autoscale-policy.ts';
import { fallbackOf, hasReleaseFailed } from '../tasks/good-revision.ts';
import {
  byNewest,
  isActive,
  isAlive,
  isAvailable,
  isNodeReachable,
  isRunning,
  isRunningFor,
} from '../tasks/slot.ts';
import { isQueuedRetry } from './retry-queue.ts';
import { rolloutPolicy } from './rollout-policy.ts';
import { positionOf } from './successor.ts';
import { isLastGoodTask, isUpToDate } from './task-fitness.ts';
import type { NewTask, ReconcileInput } from './task-plan.ts';

/** What a slot holds during a rollout: at most one task of the current revision, and one of an earlier revision. */
export interface Pair<T> {
  readonly current: T | undefined;
  readonly outdated: T | undefined;
}

/** Selects the tasks that a slot keeps from its active ones. The others are stopped. */
export function keptTasks(active: readonly Task[], input: ReconcileInput): Pair<Task> {
  const { service } = input;
  const rank = (task: Task): number =>
    8 * Number(isRunning(task)) +
    4 * Number(isLastGoodTask(service, task)) +
    2 * Number(task.status.state === 'starting') +
    Number(task.nodeId !== undefined);
  const ranked = active.toSorted((a, b) => rank(b) - rank(a) || byNewest(b, a));
  const outdated = ranked.find((task) => !isUpToDate(task, input) && !isSuperseded(task, service));
  const current = ranked.find((task) => isUpToDate(task, input));
  if (
    current === undefined ||
    isWithdrawn(current, outdated, service) ||
    (outdated !== undefined && wouldStartAlongside(current, service))
  ) {
    return { current: undefined, outdated };
  }
  const isReplaced =
    outdated !== undefined &&
    rolloutPolicy(service).order === 'stop-first' &&
    !isQueuedRetry(current, input) &&
    (isReadyToStart(current, input) || lacksOnlyAddress(current, outdated, input));
  return { current, outdated: isReplaced ? undefined : outdated };
}

/** Whether an outdated task has not started and must not: its revision never proved itself, or was rolled back. */
function isSuperseded(task: Task, service: Service): boolean {
  const isUnstarted = service.lastGood === undefined ? task.desiredState === 'ready' : !isRunning(task);
  return isUnstarted && service.jobIteration === undefined && !isLastGoodTask(service, task);
}

/** Whether an unassigned task would start alongside the old one, despite stop-first: the order has changed, or its spec has returned. */
export const wouldStartAlongside = (task: Task, service: Service): boolean =>
  task.desiredState === 'running' &&
  compareTaskStates(task.status.state, 'assigned') < 0 &&
  rolloutPolicy(service).order === 'stop-first';

/** Whether the release has failed and is not retried. */
const isAbandoned = (service: Service): boolean =>
  hasReleaseFailed(service) && service.updateStatus?.retryUntilMs === undefined;

/** A failed release keeps only the tasks that serve in place of an old one. */
function isWithdrawn(task: Task, outdated: Task | undefined, service: Service): boolean {
  const hasTakenOver = isAvailable(task) && (outdated === undefined || !isRunning(outdated));
  return isAbandoned(service) && !hasTakenOver && !isLastGoodTask(service, task);
}

/** Whether a task's node has prepared it, and only the old task of its slot keeps it from starting. */
export function isReadyToStart(task: Task, { node, hold, nowMs, startBlocker }: ReconcileInput): boolean {
  return (
    task.status.state === 'ready' &&
    hold === undefined &&
    (task.startAfterMs ?? 0) <= nowMs &&
    isNodeReachable(node(task.nodeId ?? '')) &&
    startBlocker?.(task) === undefined
  );
}

/** In a full subnet, a replacement cannot be prepared until it gets the address of the old task. */
function lacksOnlyAddress(task: Task, old: Task, { hold, isOnlyAddressWaiter }: ReconcileInput): boolean {
  return (
    task.status.reason?.code === 'sched.network' &&
    hold === undefined &&
    isDeepEqual(task.spec.networks, old.spec.networks) &&
    isDeepEqual(task.endpointPorts, old.endpointPorts) &&
    isOnlyAddressWaiter?.() === true
  );
}

/**
 * Returns the tasks to create in a slot. `successors` are those that the restart policy or an eviction calls for. An old
 * task is followed by one of the last good revision until a new task takes over.
 */
export function nextTasks(kept: Pair<Task>, successors: Pair<NewTask>, input: ReconcileInput): NewTask[] {
  const { service } = input;
  const isStopFirst = rolloutPolicy(service).order === 'stop-first';
  const fallback = fallbackOf(service);
  const needsOld = fallback !== undefined && kept.outdated === undefined && !takesOver(kept.current, input);
  const old = needsOld
    ? ifPlaceable(successors.outdated ?? afterFailure(successors.current, service), fallback, input)
    : undefined;
  const hasOld = kept.outdated !== undefined || old !== undefined;
  const next =
    kept.current !== undefined || isAbandoned(service)
      ? undefined
      : ifPlaceable(successors.current ?? (hasOld ? undefined : successors.outdated), service, input);
  return [
    ...(old === undefined ? [] : [{ ...old, isLastGood: true }]),
    ...(next === undefined
      ? []
      : [hasOld && isStopFirst ? { ...next, desiredState: 'ready' as const } : next]),
  ];
}

/** The slot of a global service is a node, which only one of the two revisions may allow. */
function ifPlaceable(
  task: NewTask | undefined,
  { spec }: Service,
  input: ReconcileInput,
): NewTask | undefined {
  const node = task?.nodeId === undefined ? undefined : input.node(task.nodeId);
  return node === undefined || matchesPlacement(node, spec.task) ? task : undefined;
}

/**
 * Whether a new task makes it pointless to restart the old one, or leaves no way to. With start-first, it must have passed
 * its monitor period, because a crash loop also has running tasks.
 */
function takesOver(task: Task | undefined, input: ReconcileInput): boolean {
  if (task === undefined || !isAlive(task)) {
    return false;
  }
  const { order, monitorNs } = rolloutPolicy(input.service);
  return order === 'stop-first'
    ? task.desiredState === 'running' || isReadyToStart(task, input)
    : isRunningFor(task, monitorNs / 1e6, input.nowMs);
}

/** The last good revision does not inherit the restart delay and the counts of a failed release. */
function afterFailure(successor: NewTask | undefined, service: Service): NewTask | undefined {
  if (successor === undefined || !hasReleaseFailed(service)) {
    return undefined;
  }
  return { ...positionOf(successor), desiredState: 'running' };
}

/** Whether the update that is being rolled out has raised the replica count itself. */
function hasAddedSlots(service: Service): boolean {
  const { spec, previousSpec = spec, lastAutoscale, updateStatus } = service;
  const isAutoscaled = (lastAutoscale?.atMs ?? -1) >= (updateStatus?.startedAtMs ?? 0);
  return replicasIn(spec) > replicasIn(previousSpec) && !isAutoscaled;
}

/** Whether empty slots get the last good revision. They get the current one once a task of it has passed its monitor period. */
export function fillsWithLastGood(input: ReconcileInput): boolean {
  const { service, tasks, hold, nowMs } = input;
  if (fallbackOf(service) === undefined) {
    return false;
  }
  if (hasReleaseFailed(service) || isUpdatePaused(service)) {
    return true;
  }
  const monitorMs = rolloutPolicy(service).monitorNs / 1e6;
  const hasPassed = (task: Task): boolean =>
    task.specVersion === service.specVersion &&
    (isRunning(task) || (task.isInterrupted === true && !hasExited(task))) &&
    (task.endedAtMs ?? nowMs) - (task.startedAtMs ?? Infinity) >= monitorMs;
  const isPartOfUpdate =
    hold === undefined && service.previousSpecVersion !== service.specVersion && hasAddedSlots(service);
  // The versions are log indexes. Unlike the times, they stay in order after a step back of the clock.
  const endedAfterRelease = (task: Task): boolean =>
    task.version > service.specVersion ||
    (task.endedAtMs ?? nowMs) > (service.updateStatus?.startedAtMs ?? nowMs);
  // A release that was deployed while nothing ran, as in a stopped stack, starts without the old revision.
  const wasServing = (task: Task): boolean =>
    (isActive(task) || endedAfterRelease(task)) && !isUpToDate(task, input);
  const needsOld = isUpdating(service)
    ? !isPartOfUpdate && tasks.some(wasServing)
    : tasks.some((task) => task.specVersion === service.specVersion && hasExited(task));
  return needsOld && !tasks.some(hasPassed);
}
