import { defined, formatDurationMs } from '@skep/kernel';
import { compareTaskStates, isUpdating, type Task } from '@skep/model';
import { activeStageOf } from '@skep/model/staged-update';

import { afterVerdict } from '../revisions/revisions.ts';
import {
  ROLLOUT,
  wakeAt,
  type Hold,
  type Ruling,
  type SlotInput,
  type TaskPlan,
} from '../slots/task-plan.ts';
import { mayHeal } from '../tasks/restart-policy.ts';
import { isRollback, rolloutPolicy } from '../tasks/rollout-policy.ts';
import { isAvailable, isPrepared, isRunning, slotName } from '../tasks/slot.ts';
import {
  DEFAULT_DEADLINE_MS,
  defaultDeadlineMs,
  ownDeadlineMs,
  startTimeoutMs,
} from '../tasks/update-deadline.ts';
import type { WatchedSlots } from './rollout-progress.ts';
import { failRollout, operationOf, type Tally } from './rollout-status.ts';
import type { SlotProgress } from './slot-progress.ts';

const tallyOf = ({ watched, total }: WatchedSlots): Tally => ({
  failed: watched.filter(({ failedTask }) => failedTask !== undefined).length,
  total,
});

function isTolerated({ failed, total }: Tally, { service }: SlotInput): boolean {
  const { failureAction, maxFailurePerMille } = rolloutPolicy(service);
  return activeStageOf(service) === undefined
    ? failureAction === 'continue' || failed * 1000 <= maxFailurePerMille * total
    : failed === 0;
}

/** Pauses or rolls back if too many slots have failed, or if one makes no progress. */
export function ruleOnFailures(slots: WatchedSlots, input: SlotInput, plan: TaskPlan): Ruling | undefined {
  const { service, nowMs } = input;
  const failed = slots.watched.flatMap(({ failedTask }) => failedTask ?? []);
  const task = failed.find((each) => !mayHeal(each)) ?? failed[0];
  const tally = tallyOf(slots);
  if (task === undefined || isTolerated(tally, input)) {
    return slots.watched
      .flatMap(stallsOf)
      .map((stall) => ruleOnDeadline({ ...stall, tally }, input, plan))
      .find((ruling) => ruling !== undefined);
  }
  const { err, state } = task.status;
  const failure = { cause: 'task', taskId: task.id, message: `${slotName(task)}: ${err ?? state}` } as const;
  const isRetried = mayHeal(task) && service.updateStatus?.pausedBy === undefined;
  return failRollout(
    input,
    { failure, retryUntilMs: isRetried ? nowMs + startTimeoutMs(service) : undefined },
    tally,
  );
}

/** Something that a rollout has been waiting for. */
interface Stall {
  readonly sinceMs?: number;
  readonly defaultMs: number;
  readonly why: string;
  readonly taskId?: string;
  readonly tally?: Tally;
}

function stallsOf({ phase, next: task, isStopping }: SlotProgress): Stall[] {
  if (
    phase === 'done' ||
    task === undefined ||
    isAvailable(task) ||
    (task.status.state === 'ready' && isStopping)
  ) {
    return [];
  }
  const { state, err, message } = task.status;
  const detail = isRunning(task) ? 'its readiness check fails' : (err ?? message);
  const lastChangeMs = compareTaskStates(state, 'ready') < 0 ? task.createdAtMs : task.updatedAtMs;
  // Repeating a step, as a retry does, is no progress.
  const sinceMs = (isPrepared(task) ? undefined : task.loop?.sinceMs) ?? lastChangeMs;
  const why = `${slotName(task)} is ${state}${detail === state ? '' : `: ${detail}`}`;
  return [{ sinceMs, defaultMs: defaultDeadlineMs(task), why, taskId: task.id }];
}

/** Fails the rollout if it has waited until its deadline. */
export function ruleOnDeadline(stall: Stall, input: SlotInput, plan: TaskPlan): Ruling | undefined {
  const { service, nowMs } = input;
  const { sinceMs = 0, defaultMs, why, taskId, tally } = stall;
  const { startedAtMs = nowMs, resumedAtMs = 0 } = service.updateStatus ?? {};
  const limitMs = ownDeadlineMs(service.spec) ?? defaultMs;
  const deadlineMs = Math.max(sinceMs, startedAtMs, resumedAtMs, service.resumedAtMs ?? 0) + limitMs;
  if (nowMs < deadlineMs) {
    wakeAt(plan, ROLLOUT, deadlineMs);
    return undefined;
  }
  const message = `no progress for ${formatDurationMs(limitMs)}: ${why}`;
  return failRollout(input, { failure: defined({ cause: 'deadline', message, taskId }) }, tally);
}

/** Fails a rollout whose dependency or `pre_start` step has failed, or takes too long. */
export function ruleOnHold(hold: Hold, input: SlotInput, plan: TaskPlan): Ruling | undefined {
  const { failure, subject = 'a migration', problem } = hold;
  if (!isUpdating(input.service)) {
    return undefined;
  }
  const why = `waiting for ${subject}${problem === undefined ? '' : `: ${problem}`}`;
  return failure === undefined
    ? ruleOnDeadline({ defaultMs: DEFAULT_DEADLINE_MS.long, why }, input, plan)
    : failRollout(input, { failure });
}

/** Resumes a paused rollout once its tasks can be prepared, or ends its retries. */
export function ruleOnRetries(slots: WatchedSlots, input: SlotInput, plan: TaskPlan): Ruling | undefined {
  const { service, nowMs } = input;
  if (service.updateStatus?.retryUntilMs === undefined) {
    return undefined;
  }
  const { retryUntilMs, ...paused } = service.updateStatus;
  const pausedAtMs = retryUntilMs - startTimeoutMs(service);
  const hasHealed = (task: Task | undefined): boolean =>
    task !== undefined && (task.loop !== undefined || task.createdAtMs > pausedAtMs) && isPrepared(task);
  const isTolerable = isTolerated(tallyOf(slots), input);
  if (
    !isTolerable &&
    slots.watched.some(({ failedTask }) => failedTask !== undefined && !mayHeal(failedTask))
  ) {
    return ruleOnFailures(slots, input, plan);
  }
  if (isTolerable && slots.watched.some(({ next }) => hasHealed(next))) {
    const { failure: _healed, ...rest } = paused;
    const state = isRollback(service) ? 'rollback_started' : 'updating';
    const message = `${operationOf(service)} resumed after a retry`;
    return {
      updateStatus: { ...rest, state, message, resumedAtMs: nowMs },
      fields: afterVerdict(service, { state: 'candidate' }),
    };
  }
  wakeAt(plan, ROLLOUT, retryUntilMs);
  return nowMs < retryUntilMs ? undefined : { updateStatus: paused };
}
