import { ALLOCATION_REASONS } from '@skep/model/allocation-reasons';
import { crashLoopOf } from '@skep/model/crash-loop';
import { isJobMode } from '@skep/model/service-revisions';

import type { ServiceFacts, TaskFacts } from './facts.ts';
import type { Slot } from './slots.ts';
import { isActive, isEnded } from './view-state.ts';

/** A service's crash loop, described by the slot with the most exits. */
export interface CrashLoop {
  readonly count: number;
  readonly sinceMs: number;
  readonly lastMs: number;
  readonly exitCode?: number | undefined;
  /** The number of slots that are in a crash loop. */
  readonly places: number;
}

/** Whether exit code 0 is a success: in a job, and in a service whose restart policy does not restart after it. */
export function mayComplete({ spec }: Pick<ServiceFacts, 'spec'>): boolean {
  return isJobMode(spec.mode) || (spec.task.restart?.condition ?? 'any') !== 'any';
}

export const latestOf = (slot: Slot): TaskFacts | undefined => slot.current ?? slot.history[0];

export function isCompleted(slot: Slot): boolean {
  const task = latestOf(slot);
  return task?.status.state === 'complete' && task.desiredState !== 'remove';
}

/** Whether a task exited unexpectedly. Completion is expected only in a job. */
export function hasFailed(task: TaskFacts | undefined, isJob: boolean): boolean {
  const state = task?.status.state;
  return state === 'failed' || state === 'rejected' || (state === 'complete' && !isJob);
}

/** Returns a slot's latest task that failed or is unhealthy, unless a healthy replacement is running. */
export function failureOf(slot: Slot, isJob: boolean): TaskFacts | undefined {
  const { current } = slot;
  if (hasFailed(current, isJob)) {
    return current;
  }
  if (current?.status.state === 'running' && current.status.container?.health !== 'unhealthy') {
    return undefined;
  }
  if (current?.status.container?.health === 'unhealthy') {
    return current;
  }
  const last = slot.history[0];
  return hasFailed(last, isJob) ? last : undefined;
}

/** Whether a task waits for an address or a port. */
export function isUnallocated(task: TaskFacts | undefined): boolean {
  return task?.status.state === 'new' && ALLOCATION_REASONS.has(task.status.reason?.code ?? '');
}

export function isUnplaced(task: TaskFacts | undefined): boolean {
  return (
    isUnallocated(task) ||
    (task?.status.state === 'pending' && (task.status.reason?.code.startsWith('sched.') ?? false))
  );
}

/** A node rejects a task while it prepares it, for example when the image pull fails. Such a task never started. */
export const isRejected = (task: Pick<TaskFacts, 'status'> | undefined): boolean =>
  task?.status.state === 'rejected';

const PREPARED: ReadonlySet<string> = new Set(['ready', 'starting', 'running']);

/** Whether the node has accepted a task, with its image and mounts, and the task has not ended. */
export const isPrepared = ({ status }: Pick<TaskFacts, 'status'>): boolean => PREPARED.has(status.state);

/** Returns the rejected task that keeps a slot from starting, until a retry gets past the preparation. */
export function rejectedTaskOf({ current, history: [last] }: Slot): TaskFacts | undefined {
  if (current === undefined || isRejected(current)) {
    return current;
  }
  const isRetrying = !isEnded(current) && !isUnplaced(current) && !isPrepared(current);
  return isRetrying && isRejected(last) && last?.specVersion === current.specVersion ? last : undefined;
}

interface SlotLoop {
  readonly loop: NonNullable<TaskFacts['loop']>;
  /** The last terminated task, or the current one if none is retained. */
  readonly task: TaskFacts;
}

/** Returns a slot's repeated failures, even if its latest task is running. A prepared task ends a series of rejections. */
export function loopOf({ current, history }: Slot, nowMs: number): SlotLoop | undefined {
  const loop = current !== undefined && isActive(current) ? crashLoopOf(current, nowMs) : undefined;
  if (current === undefined || loop === undefined) {
    return undefined;
  }
  const task = [current, ...history].find((each) => isEnded(each)) ?? current;
  return isRejected(task) && isPrepared(current) ? undefined : { loop, task };
}

interface Looping {
  readonly keys: ReadonlySet<string>;
  readonly loop: CrashLoop | undefined;
  /** The last terminated task of the slot with the most exits. */
  readonly culprit: TaskFacts | undefined;
}

/** Finds the slots that are in a crash loop. */
export function loopingOf(slots: readonly Slot[], nowMs: number): Looping {
  const found = slots.flatMap((slot) => {
    const looping = loopOf(slot, nowMs);
    return looping === undefined ? [] : [{ key: slot.key, ...looping }];
  });
  const worst = found.toSorted((a, b) => b.loop.count - a.loop.count)[0];
  return {
    keys: new Set(found.map(({ key }) => key)),
    loop: worst === undefined ? undefined : { ...worst.loop, places: found.length },
    culprit: worst?.task,
  };
}
