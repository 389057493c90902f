import { compareTaskStates, hasExited, type GoodRevision, type Service, type Task } from '@skep/model';
import { isFailingReadiness } from '@skep/model/readiness-check';

import { hasSucceeded, mayHeal } from '../tasks/restart-policy.ts';
import {
  byNewest,
  isAlive,
  isAvailable,
  isRunning,
  isRunningFor,
  isActive,
  predatesStop,
  type SlotFacts,
} from '../tasks/slot.ts';
import { isTaskCurrent } from '../tasks/spec-change.ts';
import { ATTEMPTS_MAX, ownDeadlineMs } from '../tasks/update-deadline.ts';
import type { RolloutPolicy } from './rollout-policy.ts';

export interface RolloutView {
  readonly service: Service;
  readonly policy: RolloutPolicy;
  readonly nowMs: number;
  readonly isRollback: boolean;
  /** The revision that a failure restores. Absent if a failure pauses the rollout. */
  readonly rollbackTo: GoodRevision | undefined;
}

export interface SlotProgress {
  readonly facts: SlotFacts;
  /**
   * `dirty`: not yet replaced. `moving`: the new task is not running or not ready, or is still monitored next to the old one.
   * `done`: the new task has succeeded or failed.
   */
  readonly phase: 'dirty' | 'moving' | 'done';
  /** When the first new task started or terminated. */
  readonly doneAtMs?: number | undefined;
  readonly failedTask?: Task | undefined;
  /** Since when the new task is retried, if that does not count as a failure yet. */
  readonly failingSinceMs?: number | undefined;
  /** When the old task can stop. Absent if there is no old task, or no new task is running. */
  readonly stopOldAtMs?: number | undefined;
}

export function progressOf(facts: SlotFacts, rollout: RolloutView): SlotProgress {
  // A rollback keeps the tasks of its revision. It monitors those that follow a crash like new ones.
  const isMonitored = (task: Task): boolean =>
    task.loop !== undefined && task.nodeId !== undefined && facts.current.includes(task);
  const newTasks = facts.slot.tasks.filter(
    (task) => task.specVersion === rollout.service.specVersion || isMonitored(task),
  );
  const [only] = newTasks;
  return only?.startedAtMs !== undefined && hasOnlyNewTask(facts, newTasks)
    ? { facts, phase: 'done', doneAtMs: only.startedAtMs }
    : computeProgress(facts, newTasks, rollout);
}

function computeProgress(facts: SlotFacts, newTasks: readonly Task[], rollout: RolloutView): SlotProgress {
  const { service } = rollout;
  const hasCurrent = facts.current.length > 0 || facts.hasSuccessor;
  const failures = newTasks.filter((task) => isFailure(task, rollout));
  const failedTask = failures.find((task) => !isForgiven(task, facts, rollout));
  // A new task that failed without a replacement has exhausted the restart policy. Another one would fail too.
  const isExhausted = failedTask !== undefined && newTasks.slice(0, 1).some(hasExited);
  if (!hasCurrent && !isExhausted && needsReplacement(facts, newTasks, service)) {
    return { facts, phase: 'dirty', failedTask };
  }
  const doneTimes = (
    failedTask === undefined
      ? newTasks.filter((task) => !failures.includes(task) && !wasUndone(task, facts))
      : newTasks
  )
    .map((task, index, tasks) => doneTime(task, hasCurrent, tasks[index - 1]))
    .filter((time) => time !== undefined);
  const stopOldAtMs = releaseTime(facts, newTasks, rollout);
  const isDone =
    failedTask !== undefined ||
    (isAddition(facts, service) && failures.length === 0) ||
    ((doneTimes.length > 0 || needsNoTask(facts, newTasks)) &&
      !isUnready(facts, newTasks) &&
      canStopOld(facts, stopOldAtMs, rollout.nowMs));
  return {
    facts,
    phase: isDone ? 'done' : 'moving',
    doneAtMs: doneTimes.length > 0 ? Math.min(...doneTimes) : undefined,
    failedTask,
    failingSinceMs: failingSince(facts),
    stopOldAtMs,
  };
}

const needsReplacement = (facts: SlotFacts, newTasks: readonly Task[], service: Service): boolean =>
  (facts.outdated.length > 0 || isFinishedOutdated(facts, service)) &&
  !newTasks.some((task) => hasSucceeded(service, task));

const isUnready = ({ current }: SlotFacts, newTasks: readonly Task[]): boolean =>
  current.some((task) => isFailingReadiness(task) && newTasks.includes(task));

const failingSince = ({ current }: SlotFacts): number | undefined =>
  current.find((task) => !isPrepared(task))?.loop?.sinceMs;

/** Whether the slot returned to an earlier revision after this task, so that it has to be replaced again. */
const wasUndone = (task: Task, { slot }: SlotFacts): boolean =>
  !isActive(task) &&
  slot.tasks.some((other) => other.specVersion < task.specVersion && byNewest(other, task) < 0);

/** Whether a slot already runs the current spec, or stays as it is. */
const needsNoTask = ({ current, hasSuccessor }: SlotFacts, newTasks: readonly Task[]): boolean =>
  current.some(isRunning) || (newTasks.length === 0 && !hasSuccessor);

/** Whether a task's node has accepted it, and it has not terminated. */
export const isPrepared = (task: Task): boolean =>
  isAlive(task) && compareTaskStates(task.status.state, 'ready') >= 0;

/** Whether a failed task does not count, because a retry has succeeded or may still succeed. */
function isForgiven(task: Task, facts: SlotFacts, { service, isRollback, rollbackTo }: RolloutView): boolean {
  const isRetry = (other: Task): boolean => byNewest(other, task) < 0 && hasPassedPrepare(other, task);
  // The stop of a stack ends the retries, so the update makes another attempt after the start.
  if (mayHeal(task) && (predatesStop(service, task) || facts.slot.tasks.some(isRetry))) {
    return true;
  }
  if (facts.current.length === 0 && !facts.hasSuccessor) {
    return false;
  }
  const hasAttemptsLeft = (task.loop?.count ?? 0) + 1 < ATTEMPTS_MAX;
  if (isRollback || service.updateStatus?.isRevisionRollback === true) {
    return hasAttemptsLeft;
  }
  return (
    rollbackTo !== undefined &&
    mayHeal(task) &&
    (hasAttemptsLeft || ownDeadlineMs(service.spec) !== undefined)
  );
}

const hasPassedPrepare = (retry: Task, rejected: Task): boolean =>
  retry.specVersion === rejected.specVersion &&
  (isPrepared(retry) ||
    (hasExited(retry) && retry.status.state !== 'rejected') ||
    retry.startedAtMs !== undefined);

/** Fast path: the slot has exactly one new task, which is running. This holds for most slots of a large service. */
function hasOnlyNewTask({ current, outdated }: SlotFacts, newTasks: readonly Task[]): boolean {
  return (
    newTasks.length === 1 &&
    current.length === 1 &&
    outdated.length === 0 &&
    current.every((task) => task === newTasks[0] && isAvailable(task))
  );
}

function isFinishedOutdated(facts: SlotFacts, service: Service): boolean {
  const [latest] = facts.slot.tasks;
  if (!facts.isFinished || latest === undefined) {
    return false;
  }
  // A resumed update reruns a failed one-shot task, even though the spec is unchanged.
  const isRetried =
    service.updateStatus?.state === 'updating' &&
    latest.specVersion !== service.specVersion &&
    !hasSucceeded(service, latest);
  return isRetried || !isTaskCurrent(service, latest);
}

/** When the old task can stop. A one-shot task that has succeeded replaces it too. */
function releaseTime(
  facts: SlotFacts,
  newTasks: readonly Task[],
  { service, policy }: RolloutView,
): number | undefined {
  return facts.outdated.length === 0 || facts.isUnconfirmed === true
    ? undefined
    : (takeoverTime(facts, policy) ?? newTasks.find((task) => hasSucceeded(service, task))?.endedAtMs);
}

/** Whether the same update added this slot. It replaces nothing, so other slots do not wait for it. */
function isAddition(
  { slot, replicaTasks = slot.tasks }: SlotFacts,
  { spec, previousSpec, specVersion }: Service,
): boolean {
  const hasGrown =
    spec.mode.type === 'replicated' &&
    previousSpec?.mode.type === 'replicated' &&
    spec.mode.replicas > previousSpec.mode.replicas;
  return hasGrown && replicaTasks.every((task) => task.specVersion === specVersion);
}

/** With start-first, the old task stays until the new one has run for the monitor period. */
function takeoverTime({ current, outdated }: SlotFacts, policy: RolloutPolicy): number | undefined {
  const started = current.filter(isAvailable).map(({ startedAtMs }) => startedAtMs ?? 0);
  if (outdated.length === 0 || started.length === 0) {
    return undefined;
  }
  return Math.min(...started) + (policy.order === 'start-first' ? policy.monitorNs / 1e6 : 0);
}

function canStopOld(
  { outdated, isFallingBack }: SlotFacts,
  stopOldAtMs: number | undefined,
  nowMs: number,
): boolean {
  return (
    (outdated.length === 0 && isFallingBack !== true) || (stopOldAtMs !== undefined && stopOldAtMs <= nowMs)
  );
}

/** Whether a new task of the slot has run for the monitor period. */
export function hasPassedMonitor({ current }: SlotFacts, { policy, nowMs }: RolloutView): boolean {
  return current.some((task) => isRunningFor(task, policy.monitorNs / 1e6, nowMs));
}

/**
 * Returns when a task started, or terminated without starting. A task that was stopped before it ran, as in a drain,
 * defers to its replacement. Otherwise the next batch would start while the slot is down. The same applies to a task
 * that was stopped while starting, because it never receives traffic.
 */
function doneTime(task: Task, hasReplacement: boolean, next: Task | undefined): number | undefined {
  const hasServed = isActive(task) || next === undefined || (task.startedAtMs ?? 0) < next.createdAtMs;
  if (task.startedAtMs !== undefined && hasServed) {
    return task.startedAtMs;
  }
  const defersToNext = hasReplacement && !hasExited(task);
  return isAlive(task) || defersToNext ? undefined : task.endedAtMs;
}

/** A new task that exited within the monitor period, unless it is a one-shot that succeeded. */
function isFailure(task: Task, { service, policy }: RolloutView): boolean {
  if (!hasExited(task) || hasSucceeded(service, task)) {
    return false;
  }
  const ranMs = task.startedAtMs === undefined ? 0 : (task.endedAtMs ?? 0) - task.startedAtMs;
  return ranMs <= policy.monitorNs / 1e6;
}
