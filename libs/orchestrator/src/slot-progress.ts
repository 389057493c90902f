import type { Service, Task } from '@skep/model';

import { hasSucceeded } from './restart-policy.ts';
import type { RolloutPolicy } from './rollout-policy.ts';
import { hasEndedByItself, isAlive, isRunning, isWanted, type SlotFacts } from './slot.ts';
import { isTaskCurrent } from './spec-change.ts';

/** The inputs for evaluating a slot during a rollout. */
export interface RolloutView {
  readonly service: Service;
  readonly policy: RolloutPolicy;
  readonly nowMs: number;
}

/** The progress of a rollout in one slot. */
export interface SlotProgress {
  readonly facts: SlotFacts;
  /**
   * `dirty`: not yet replaced. `moving`: the new task is not running yet, or is still monitored next to the old one.
   * `done`: the new task has succeeded or failed.
   */
  readonly phase: 'dirty' | 'moving' | 'done';
  /** When the first new task started or terminated. */
  readonly doneAtMs?: number;
  readonly failedTask?: Task;
  /** When the old task can stop. Absent if there is no old task, or no new task is running. */
  readonly relievedAtMs?: number;
}

/** Derives a slot's rollout progress from its tasks. */
export function progressOf(facts: SlotFacts, rollout: RolloutView): SlotProgress {
  const ofRollout = facts.slot.tasks.filter((task) => task.specVersion === rollout.service.specVersion);
  const [only] = ofRollout;
  return only?.startedAtMs !== undefined && isServingAlone(facts, ofRollout)
    ? { facts, phase: 'done', doneAtMs: only.startedAtMs }
    : workedOut(facts, ofRollout, rollout);
}

function workedOut(facts: SlotFacts, ofRollout: readonly Task[], rollout: RolloutView): SlotProgress {
  const { service } = rollout;
  const hasCurrent = facts.current.length > 0 || facts.hasSuccessor;
  const isToReplace = facts.outdated.length > 0 || isFinishedOutdated(facts, service);
  // A new task that exited without a replacement has exhausted the restart policy. Another one would fail too.
  if (!hasCurrent && isToReplace && !ofRollout.some(hasEndedByItself)) {
    return { facts, phase: 'dirty' };
  }
  const doneTimes = ofRollout
    .map((task, index) => doneTime(task, hasCurrent, ofRollout[index - 1]))
    .filter((time) => time !== undefined);
  const failedTask = ofRollout.find((task) => isFailure(task, rollout));
  const relievedAtMs = releaseTime(facts, ofRollout, rollout);
  const isKnown =
    doneTimes.length > 0 || facts.current.some(isRunning) || (ofRollout.length === 0 && !facts.hasSuccessor);
  const isDone =
    failedTask !== undefined ||
    isAddition(facts, service) ||
    (isKnown && isRelieved(facts, relievedAtMs, rollout.nowMs));
  return {
    facts,
    phase: isDone ? 'done' : 'moving',
    ...(doneTimes.length > 0 ? { doneAtMs: Math.min(...doneTimes) } : {}),
    ...(failedTask === undefined ? {} : { failedTask }),
    ...(relievedAtMs === undefined ? {} : { relievedAtMs }),
  };
}

/** Fast path: the slot has exactly one new task, which is running. This holds for most slots of a large service. */
function isServingAlone({ current, outdated }: SlotFacts, ofRollout: readonly Task[]): boolean {
  return (
    ofRollout.length === 1 &&
    current.length === 1 &&
    outdated.length === 0 &&
    current.every((task) => task === ofRollout[0] && isRunning(task))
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
  ofRollout: readonly Task[],
  { service, policy }: RolloutView,
): number | undefined {
  return facts.outdated.length === 0
    ? undefined
    : (relieveTime(facts, policy) ?? ofRollout.find((task) => hasSucceeded(service, task))?.endedAtMs);
}

/** Whether the same update added this slot. It replaces nothing, so other slots do not wait for it. */
function isAddition({ slot }: SlotFacts, { spec, previousSpec, specVersion }: Service): boolean {
  const hasGrown =
    spec.mode.type === 'replicated' &&
    previousSpec?.mode.type === 'replicated' &&
    spec.mode.replicas > previousSpec.mode.replicas;
  return hasGrown && slot.tasks.every((task) => task.specVersion === specVersion);
}

/** With start-first, the old task stays until the new one has run for the monitor period. */
function relieveTime({ current, outdated }: SlotFacts, policy: RolloutPolicy): number | undefined {
  const started = current.filter(isRunning).map(({ startedAtMs }) => startedAtMs ?? 0);
  if (outdated.length === 0 || started.length === 0) {
    return undefined;
  }
  return Math.min(...started) + (policy.order === 'start-first' ? policy.monitorNs / 1e6 : 0);
}

function isRelieved({ outdated }: SlotFacts, relievedAtMs: number | undefined, nowMs: number): boolean {
  return outdated.length === 0 || (relievedAtMs !== undefined && relievedAtMs <= nowMs);
}

/** Whether a new task of the slot has run for the monitor period. */
export function hasProved({ current }: SlotFacts, { policy, nowMs }: RolloutView): boolean {
  return current.some((task) => isRunning(task) && (task.startedAtMs ?? 0) + policy.monitorNs / 1e6 <= nowMs);
}

/**
 * Returns when a task started, or terminated without starting. A task that was stopped before it ran, as in a drain,
 * defers to its replacement. Otherwise the next batch would start while the slot is down. The same applies to a task
 * that was stopped while starting, because it never receives traffic.
 */
function doneTime(task: Task, isFollowed: boolean, next: Task | undefined): number | undefined {
  const hasServed = isWanted(task) || next === undefined || (task.startedAtMs ?? 0) < next.createdAtMs;
  if (task.startedAtMs !== undefined && hasServed) {
    return task.startedAtMs;
  }
  const isLeftToNext = isFollowed && !hasEndedByItself(task);
  return isAlive(task) || isLeftToNext ? undefined : task.endedAtMs;
}

/** A new task that exited within the monitor period, unless it is a one-shot that succeeded. */
function isFailure(task: Task, { service, policy }: RolloutView): boolean {
  if (!hasEndedByItself(task) || hasSucceeded(service, task)) {
    return false;
  }
  const ranMs = task.startedAtMs === undefined ? 0 : (task.endedAtMs ?? 0) - task.startedAtMs;
  return ranMs <= policy.monitorNs / 1e6;
}
