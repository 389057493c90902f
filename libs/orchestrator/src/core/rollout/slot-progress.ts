import { hasExited, isRollbackRollout, type Task } from '@skep/model';

import { rollbackTargetOf } from '../revisions/revisions.ts';
import { isOutOfService, pressureOn } from '../slots/handover.ts';
import { finalTaskOf, seatsOf } from '../slots/seats.ts';
import { afterEnd } from '../slots/task-exit.ts';
import { isUpToDate } from '../slots/task-fitness.ts';
import type { SlotInput } from '../slots/task-plan.ts';
import { isOnFullDisk } from '../tasks/disk-pressure.ts';
import { hasPassed, isFailure } from '../tasks/proof.ts';
import { hasSucceeded, mayHeal } from '../tasks/restart-policy.ts';
import {
  byNewest,
  isAlive,
  isAssigned,
  isAvailable,
  isPrepared,
  predatesStop,
  stoppingTasks,
  type Slot,
} from '../tasks/slot.ts';
import { isTaskCurrent } from '../tasks/spec-change.ts';
import { ATTEMPTS_MAX, ownDeadlineMs } from '../tasks/update-deadline.ts';

/** What a rollout observes in a slot, before any decision of the pass. */
export interface SlotProgress {
  readonly slot: Slot;
  /**
   * `dirty`: not yet replaced. `moving`: the new task has not taken over, or does not serve yet. `monitored`: it has yet to prove
   * itself. `done`: it has succeeded or failed.
   */
  readonly phase: 'dirty' | 'moving' | 'monitored' | 'done';
  /** The incumbent, if it has to be replaced. */
  readonly old: Task | undefined;
  /** The task of the current revision. */
  readonly next: Task | undefined;
  readonly failedTask: Task | undefined;
  /** When the update's task started or failed. The delay counts from then. */
  readonly doneAtMs: number | undefined;
  readonly isStopping: boolean;
  readonly isOut: boolean;
  /** The old task is being drained, or runs on a node without disk space for its replacement. */
  readonly isBlocked: boolean;
}

export function progressOf(slot: Slot, input: SlotInput): SlotProgress {
  const seats = seatsOf(slot, input);
  const { incumbent, challenger } = seats;
  const old = incumbent && !isUpToDate(incumbent, input) ? incumbent : undefined;
  const contender = old === undefined ? (incumbent ?? challenger) : challenger;
  const next = contender && isUpToDate(contender, input) ? contender : undefined;
  const failedTask = failureIn(slot, next, input);
  const started = next?.cause === 'update' ? next.startedAtMs : undefined;
  return {
    slot,
    phase: next === undefined ? phaseWithoutTask(slot, old, input) : phaseOf(next, failedTask, input),
    old,
    next,
    failedTask,
    doneAtMs: failedTask === undefined ? started : (failedTask.startedAtMs ?? failedTask.endedAtMs),
    isStopping: stoppingTasks(slot, input.node).length > 0,
    isOut: isOutOfService(slot, input),
    isBlocked:
      old !== undefined && (isOnFullDisk(old, input.node) || pressureOn(slot, seats, input) === 'drain'),
  };
}

function phaseOf(next: Task, failedTask: Task | undefined, { service }: SlotInput): SlotProgress['phase'] {
  if (failedTask !== undefined) {
    return 'done';
  }
  if (next.isChallenger === true) {
    return 'moving';
  }
  if (hasPassed(service, next)) {
    return 'done';
  }
  if (next.cause === 'update' && !isAvailable(next)) {
    return 'moving';
  }
  // A task that the update has not traded for another one can wait for a node without holding it up.
  const isWaiting = !isAssigned(next) || next.status.reason?.code.startsWith('sched.') === true;
  return isWaiting ? 'done' : 'monitored';
}

function phaseWithoutTask(slot: Slot, old: Task | undefined, input: SlotInput): SlotProgress['phase'] {
  const { service } = input;
  const last = slot.tasks.find(({ specVersion }) => specVersion === service.specVersion);
  if (last !== undefined && isFinal(last, input)) {
    return 'done';
  }
  const final = old === undefined ? finalTaskOf(slot, input) : undefined;
  // A resumed update reruns a failed one-shot task, even though the spec is unchanged.
  const isRerun = (task: Task): boolean =>
    service.updateStatus?.state === 'updating' &&
    task.specVersion !== service.specVersion &&
    !hasSucceeded(service, task);
  return old !== undefined || (final !== undefined && (isRerun(final) || !isTaskCurrent(service, final)))
    ? 'dirty'
    : 'done';
}

/** Whether a task has exited and the restart policy ends the attempts. */
const isFinal = (task: Task, input: SlotInput): boolean =>
  hasExited(task) && afterEnd(task, input).next === undefined;

/** Returns the oldest failure that counts. A rollback keeps the tasks of its revision, and watches those in a crash loop. */
function failureIn(slot: Slot, next: Task | undefined, input: SlotInput): Task | undefined {
  const { service } = input;
  return slot.tasks.findLast(
    (task) =>
      !isAlive(task) &&
      (task.specVersion === service.specVersion || (task === next && task.loop !== undefined)) &&
      isFailure(service, task) &&
      !isForgiven(task, slot, input),
  );
}

/** Whether a failed task does not count, because a retry has succeeded or may still succeed. */
function isForgiven(task: Task, slot: Slot, input: SlotInput): boolean {
  const { service } = input;
  const isHealed = (retry: Task): boolean =>
    retry.specVersion === task.specVersion &&
    byNewest(retry, task) < 0 &&
    (isPrepared(retry) ||
      retry.startedAtMs !== undefined ||
      (hasExited(retry) && retry.status.state !== 'rejected'));
  // The stop of a stack ends the retries, so the update makes another attempt after the start.
  if (mayHeal(task) && (predatesStop(service, task) || slot.tasks.some(isHealed))) {
    return true;
  }
  const hasAttemptsLeft = (task.loop?.count ?? 0) + 1 < ATTEMPTS_MAX;
  const isRetried = isRollbackRollout(service)
    ? hasAttemptsLeft
    : mayHeal(task) &&
      rollbackTargetOf(service) !== undefined &&
      (hasAttemptsLeft || ownDeadlineMs(service.spec) !== undefined);
  return isRetried && !isFinal(task, input);
}
