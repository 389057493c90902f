import { defined, formatDurationMs } from '@skep/kernel';
import { compareTaskStates, type Service, type Task, type UpdateStatus } from '@skep/model';

import { fallbackOf, hasReleaseFailed } from '../tasks/good-revision.ts';
import { mayHeal } from '../tasks/restart-policy.ts';
import { isAvailable, isRunning, slotName } from '../tasks/slot.ts';
import { startTimeoutMs, DEFAULT_DEADLINE_MS, ownDeadlineMs } from '../tasks/update-deadline.ts';
import { watchAll, type WatchedSlots } from './rollout-progress.ts';
import { eventAttributes, operationOf, revisionRollbackField, type Rollout } from './rollout.ts';
import { isPrepared, type SlotProgress } from './slot-progress.ts';
import { wakeRollout } from './task-plan.ts';

type Failure = NonNullable<UpdateStatus['failure']>;

const MESSAGE_CHARS_MAX = 500;

/** Docker's defaults for a health check. */
const HEALTH_CHECK = { intervalNs: 30e9, retries: 3 } as const;

/** Pauses or rolls back if too many slots have failed, or if one makes no progress. Returns true if it did. */
export function applyFailureAction(slots: WatchedSlots, rollout: Rollout): boolean {
  const { service, nowMs } = rollout;
  const failed = slots.watched.flatMap(({ failedTask }) => failedTask ?? []);
  const task = failed.find((each) => !mayHeal(each)) ?? failed[0];
  if (task === undefined || isTolerated(slots, rollout)) {
    return slots.watched.some((slot) => slot.phase === 'moving' && failIfStalled(slot, slots, rollout));
  }
  const { err, state } = task.status;
  const failure = { cause: 'task', taskId: task.id, message: `${slotName(task)}: ${err ?? state}` } as const;
  const retryUntilMs =
    mayHeal(task) && service.updateStatus?.pausedBy === undefined
      ? nowMs + startTimeoutMs(service)
      : undefined;
  failRollout({ failure, retryUntilMs }, slots, rollout);
  return true;
}

/** Whether a user has paused a release that has not failed yet. Its replacements in progress can still fail. */
export const mayFailWhilePaused = (service: Service): boolean =>
  service.updateStatus?.pausedBy !== undefined &&
  fallbackOf(service) !== undefined &&
  !hasReleaseFailed(service);

const countFailed = ({ watched }: WatchedSlots): number =>
  watched.filter(({ failedTask }) => failedTask !== undefined).length;

function isTolerated(slots: WatchedSlots, { policy }: Rollout): boolean {
  return (
    policy.failureAction === 'continue' ||
    countFailed(slots) * 1000 <= policy.maxFailurePerMille * slots.total
  );
}

function failIfStalled(slot: SlotProgress, slots: WatchedSlots, rollout: Rollout): boolean {
  const { current, stopping } = slot.facts;
  const [task] = current;
  if (task === undefined || isAvailable(task) || (task.status.state === 'ready' && stopping.length > 0)) {
    return false;
  }
  const { state, err, message } = task.status;
  const detail = isRunning(task) ? 'its readiness check fails' : (err ?? message);
  const lastChangeMs = compareTaskStates(state, 'ready') < 0 ? task.createdAtMs : task.updatedAtMs;
  const stall = {
    sinceMs: slot.failingSinceMs ?? lastChangeMs,
    defaultMs: defaultDeadlineMs(task),
    why: `${slotName(task)} is ${state}${detail === state ? '' : `: ${detail}`}`,
    taskId: task.id,
  };
  return failAtDeadline(stall, slots, rollout);
}

/** A health check determines when a start has failed, so the deadline does not cut it short. */
export function defaultDeadlineMs({ status, spec }: Pick<Task, 'status' | 'spec'>): number {
  const { healthcheck } = spec.container;
  if (status.state !== 'starting' || healthcheck === undefined) {
    return DEFAULT_DEADLINE_MS[status.state === 'preparing' ? 'long' : 'short'];
  }
  const {
    startPeriodNs = 0,
    intervalNs = HEALTH_CHECK.intervalNs,
    retries = HEALTH_CHECK.retries,
  } = healthcheck;
  return DEFAULT_DEADLINE_MS.short + Math.ceil((startPeriodNs + intervalNs * retries) / 1e6);
}

/** Something that a rollout has been waiting for. */
interface Stall {
  readonly sinceMs?: number;
  readonly defaultMs: number;
  readonly why: string;
  readonly taskId?: string;
}

/** Fails the rollout if it has waited until its deadline. Returns true if it did. */
export function failAtDeadline(stall: Stall, slots: WatchedSlots, rollout: Rollout): boolean {
  const { service, startedAtMs, nowMs, plan } = rollout;
  const { sinceMs = 0, defaultMs, why, taskId } = stall;
  const limitMs = ownDeadlineMs(service.spec) ?? defaultMs;
  const resumedAtMs = Math.max(service.resumedAtMs ?? 0, service.updateStatus?.resumedAtMs ?? 0);
  const deadlineMs = Math.max(sinceMs, startedAtMs, resumedAtMs) + limitMs;
  if (nowMs < deadlineMs) {
    wakeRollout(plan, deadlineMs);
    return false;
  }
  const message = `no progress for ${formatDurationMs(limitMs)}: ${why}`;
  failRollout({ failure: defined({ cause: 'deadline', message, taskId }) }, slots, rollout);
  return true;
}

/** Rolls back if the policy asks for it and a revision has served. Otherwise pauses. */
export function failRollout(
  outcome: { readonly failure: Failure; readonly retryUntilMs?: number | undefined },
  slots: WatchedSlots,
  rollout: Rollout,
): void {
  const { service, plan, nowMs, startedAtMs, rollbackTo } = rollout;
  const failure = {
    ...outcome.failure,
    message: outcome.failure.message.slice(0, MESSAGE_CHARS_MAX).toWellFormed(),
  };
  // Docker clients know the first wording.
  const cause =
    failure.cause === 'task'
      ? ` due to failure or early termination of task ${failure.taskId ?? ''}`
      : `: ${failure.message}`;
  const status: UpdateStatus =
    rollbackTo === undefined
      ? defined({
          ...revisionRollbackField(service),
          state: rollout.isRollback ? 'rollback_paused' : 'paused',
          startedAtMs,
          message: `${operationOf(rollout)} paused${cause}`,
          failure,
          pausedBy: service.updateStatus?.pausedBy,
          retryUntilMs: outcome.retryUntilMs,
          lacksSpareCapacity: service.updateStatus?.lacksSpareCapacity,
        })
      : { state: 'rollback_started', startedAtMs: nowMs, message: `update rolled back${cause}`, failure };
  plan.updateStatus = status;
  plan.rollbackTo = rollbackTo;
  plan.events.push({
    action: rollbackTo === undefined ? 'rollout.paused' : 'rollout.rolled-back',
    severity: 'error',
    message: status.message,
    attributes: {
      ...eventAttributes(countFailed(slots), slots.total, rollout),
      ...(failure.cause === 'task' ? {} : { cause: failure.message }),
    },
  });
  if (rollbackTo !== undefined || (fallbackOf(service) !== undefined && status.retryUntilMs === undefined)) {
    discardRelease(rollout);
  }
}

/** Drops the steps that the failed release would have taken. The next pass replans immediately. */
function discardRelease({ plan }: Rollout): void {
  const stops = plan.stop.filter(({ isReplaced }) => isReplaced !== true);
  plan.stop.splice(0, plan.stop.length, ...stops);
  plan.create.splice(0, plan.create.length, ...plan.create.filter(({ isLastGood }) => isLastGood));
  plan.start.splice(0);
  plan.hasMore = true;
}

/** Resumes a paused rollout once its tasks can be prepared, or ends its retries. */
export function settleRetries(progress: readonly SlotProgress[], rollout: Rollout): void {
  const { service, plan, nowMs } = rollout;
  if (service.updateStatus?.retryUntilMs === undefined) {
    return;
  }
  const { retryUntilMs, ...paused } = service.updateStatus;
  const pausedAtMs = retryUntilMs - startTimeoutMs(service);
  const hasHealed = (task: Task): boolean =>
    (task.loop !== undefined || task.createdAtMs > pausedAtMs) && isPrepared(task);
  if (progress.some(({ failedTask }) => failedTask !== undefined && !mayHeal(failedTask))) {
    applyFailureAction(watchAll(progress), rollout);
  } else if (
    isTolerated(watchAll(progress), rollout) &&
    progress.some(({ facts }) => facts.current.some(hasHealed))
  ) {
    const message = `${operationOf(rollout)} resumed after a retry`;
    const { failure: _healed, ...rest } = paused;
    plan.updateStatus = {
      ...rest,
      state: rollout.isRollback ? 'rollback_started' : 'updating',
      message,
      resumedAtMs: nowMs,
    };
  }
  if (nowMs < retryUntilMs) {
    wakeRollout(plan, retryUntilMs);
  } else {
    plan.updateStatus ??= paused;
  }
}
