import { defined } from '@skep/kernel';
import { isUpdatePaused, isUpdateUnfinished, isUpdating, type Service } from '@skep/model';

import { fallbackOf } from '../tasks/good-revision.ts';
import { hasSucceeded } from '../tasks/restart-policy.ts';
import { isAvailable, isRunning, type SlotFacts } from '../tasks/slot.ts';
import { DEFAULT_DEADLINE_MS } from '../tasks/update-deadline.ts';
import type { RolloutPolicy } from './rollout-policy.ts';
import { RolloutProgress, watchAll, type WatchedSlots } from './rollout-progress.ts';
import { eventAttributes, operationOf, revisionRollbackField, type Rollout } from './rollout.ts';
import { hasPassedMonitor, progressOf, type SlotProgress } from './slot-progress.ts';
import { switchToStopFirst } from './spare-capacity.ts';
import { positionOf } from './successor.ts';
import { wakeRollout, type Hold, type TaskPlan } from './task-plan.ts';
import {
  applyFailureAction,
  failAtDeadline,
  failRollout,
  mayFailWhilePaused,
  settleRetries,
} from './update-failure.ts';

/**
 * Plans one step of a rolling update. All state is derived from the tasks, so a new leader resumes the update.
 * At most `parallelism` slots are being replaced or within `delay` of their start. A new task that exits within
 * `monitor` is a failure, and the failure action applies once the maximum failure ratio is exceeded. With start-first,
 * the old task stays until the new one has run for `monitor`. The update completes when all slots are done and the last
 * has been monitored.
 */
export function planUpdate(slots: readonly SlotFacts[], rollout: Rollout): void {
  const { service, hold, nowMs, plan } = rollout;
  if (hold !== undefined) {
    awaitHold(hold, rollout);
    return;
  }
  const isOld = ({ outdated, isFinished }: SlotFacts): boolean => outdated.length > 0 || isFinished;
  if (!isUpdating(service) && !needsAllSlots(service) && !slots.some(isOld)) {
    return;
  }
  const progress = slots.map((facts) => progressOf(facts, rollout));
  if (isUpdating(service)) {
    plan.progress = new RolloutProgress(progress);
    advanceRollout(plan.progress, rollout);
    return;
  }
  stopReplaced(progress, rollout);
  const dirty = progress.filter(({ phase }) => phase === 'dirty');
  if (mayFailWhilePaused(service)) {
    applyFailureAction(watchAll(progress), rollout);
  } else if (isUpdatePaused(service)) {
    settleRetries(progress, rollout);
    keepRetrying(progress, rollout);
  } else if (dirty.length === 0 && !needsMonitoring(progress, rollout)) {
    checkProof(progress, rollout);
  } else {
    plan.updateStatus = { state: 'updating', startedAtMs: nowMs, message: 'update in progress' };
    plan.hasMore = true;
  }
}

/** An update that completed without a task, as with no replicas, continues with its first tasks, so that it can fail. */
function needsMonitoring(progress: readonly SlotProgress[], rollout: Rollout): boolean {
  const { service } = rollout;
  return (
    fallbackOf(service) !== undefined &&
    service.updateStatus?.failedSlots === undefined &&
    progress.some(
      ({ phase, failedTask, facts }) =>
        phase === 'moving' || (failedTask !== undefined && !hasPassedMonitor(facts, rollout)),
    )
  );
}

/** Whether a service that is not being updated awaits a decision that depends on all its slots: a retry, a failure or a proof. */
export const needsAllSlots = (service: Service): boolean =>
  service.updateStatus?.retryUntilMs !== undefined ||
  mayFailWhilePaused(service) ||
  (service.lastGood !== undefined && !isUpdateUnfinished(service));

/** Retries in another slot if an adoption or a scale-down has removed the one that failed. */
function keepRetrying(progress: readonly SlotProgress[], { service, policy, plan }: Rollout): void {
  const isAttempt = ({ phase, failedTask }: SlotProgress): boolean =>
    phase === 'moving' || failedTask !== undefined;
  if (
    service.updateStatus?.retryUntilMs !== undefined &&
    plan.updateStatus === undefined &&
    !progress.some(isAttempt)
  ) {
    new RolloutProgress(progress).nextDirty(1).forEach((facts) => replaceSlot(facts, policy, plan));
  }
}

export function awaitHold({ failure, subject = 'a migration', problem }: Hold, rollout: Rollout): void {
  if (!isUpdating(rollout.service)) {
    return;
  }
  if (failure === undefined) {
    const why = `waiting for ${subject}${problem === undefined ? '' : `: ${problem}`}`;
    failAtDeadline({ defaultMs: DEFAULT_DEADLINE_MS.long, why }, watchAll([]), rollout);
  } else {
    failRollout({ failure }, watchAll([]), rollout);
  }
}

/** The current revision has proved itself when no old task is left, and a new one has passed its monitor period. */
function checkProof(progress: readonly SlotProgress[], rollout: Rollout): void {
  const { service, policy, plan, nowMs } = rollout;
  const hasOld = ({ facts, stopOldAtMs = Infinity }: SlotProgress): boolean =>
    facts.isFallingBack === true || (facts.outdated.length > 0 && stopOldAtMs > nowMs);
  if (service.lastGood === undefined || progress.some(hasOld)) {
    return;
  }
  for (const { facts } of progress) {
    const [latest] = facts.slot.tasks;
    if (
      hasPassedMonitor(facts, rollout) ||
      (latest?.specVersion === service.specVersion && hasSucceeded(service, latest))
    ) {
      plan.isProven = true;
      return;
    }
    facts.current
      .filter(isAvailable)
      .forEach(({ startedAtMs = 0 }) => wakeRollout(plan, startedAtMs + policy.monitorNs / 1e6));
  }
}

/** Plans the next step of a rollout that is in progress. */
export function advanceRollout(progress: RolloutProgress, rollout: Rollout): void {
  const slots = progress.watch(rollout.nowMs - rollout.policy.delayNs / 1e6);
  stopReplaced(slots.watched, rollout);
  if (applyFailureAction(slots, rollout) || switchToStopFirst(progress, slots, rollout)) {
    return;
  }
  if (progress.dirtyCount > 0) {
    replaceNext(progress, slots, rollout);
  } else if (!slots.watched.some(({ phase }) => phase === 'moving')) {
    completeAfterMonitor(progress.all(), rollout);
  }
}

/** Stops old tasks whose replacement has taken over, and tasks that a rollback makes redundant. */
function stopReplaced(progress: readonly SlotProgress[], { nowMs, plan }: Rollout): void {
  for (const { facts, stopOldAtMs } of progress) {
    if (stopOldAtMs === undefined) {
      continue;
    }
    if (stopOldAtMs > nowMs) {
      wakeRollout(plan, stopOldAtMs);
      continue;
    }
    facts.outdated.forEach(({ id }) =>
      plan.stop.push({ taskId: id, desiredState: 'shutdown', isReplaced: true }),
    );
  }
}

function replaceNext(progress: RolloutProgress, { watched }: WatchedSlots, rollout: Rollout): void {
  const { policy, nowMs, plan, createMax } = rollout;
  const { dirtyCount } = progress;
  const delayMs = policy.delayNs / 1e6;
  let busy = 0;
  for (const { phase, doneAtMs } of watched) {
    const isInDelay = doneAtMs !== undefined && doneAtMs + delayMs > nowMs;
    if (phase === 'moving' || isInDelay) {
      busy += 1;
    }
    if (isInDelay) {
      wakeRollout(plan, doneAtMs + delayMs);
    }
  }
  const free = policy.parallelism === 0 ? dirtyCount : Math.max(0, policy.parallelism - busy);
  const capacity = free >= dirtyCount && keepsLastTask(progress, rollout) ? dirtyCount - 1 : free;
  const batchSize = Math.max(0, Math.min(capacity, createMax - plan.create.length));
  if (batchSize < Math.min(capacity, dirtyCount)) {
    wakeRollout(plan, nowMs);
  }
  progress.nextDirty(batchSize).forEach((facts) => replaceSlot(facts, policy, plan));
}

/**
 * Whether the last old task must wait until a new one has passed its monitor period. With stop-first, a release that
 * crashes after a second would otherwise replace every task before its first failure.
 */
function keepsLastTask(progress: RolloutProgress, rollout: Rollout): boolean {
  const { policy, service, plan } = rollout;
  const isGuarded =
    policy.order === 'stop-first' &&
    policy.parallelism > 0 &&
    policy.failureAction !== 'continue' &&
    operationOf(rollout) === 'update' &&
    fallbackOf(service) !== undefined;
  if (!isGuarded || !progress.nextDirty(Infinity).some(({ outdated }) => outdated.some(isRunning))) {
    return false;
  }
  const startedMs = progress
    .all()
    .flatMap(({ facts }) => facts.current.filter(isRunning))
    .reduce((first, { startedAtMs = 0 }) => Math.min(first, startedAtMs), Infinity);
  const passedMs = startedMs + policy.monitorNs / 1e6;
  if (passedMs === Infinity || passedMs <= rollout.nowMs) {
    return false;
  }
  wakeRollout(plan, passedMs);
  return true;
}

/** Creates the replacement. With stop-first, `keptTasks` stops the old task once its node has prepared the new one. */
function replaceSlot({ slot, outdated, stopping }: SlotFacts, policy: RolloutPolicy, plan: TaskPlan): void {
  // Surge by one task at most: wait for tasks that are still stopping from an earlier change.
  const hasToWait = stopping.length > 0 || (policy.order === 'stop-first' && outdated.length > 0);
  plan.create.push({ ...positionOf(slot), desiredState: hasToWait ? 'ready' : 'running' });
}

function completeAfterMonitor(progress: readonly SlotProgress[], rollout: Rollout): void {
  const { policy, plan, nowMs, startedAtMs } = rollout;
  // `progress` does not include the tasks that this plan creates.
  if (plan.create.length > 0) {
    return;
  }
  const lastMs = progress.reduce((last, { doneAtMs = 0 }) => Math.max(last, doneAtMs), 0);
  const monitorEndMs = lastMs + policy.monitorNs / 1e6;
  if (lastMs > 0 && monitorEndMs > nowMs) {
    wakeRollout(plan, monitorEndMs);
    return;
  }
  checkProof(progress, rollout);
  if (rollout.hasLeavingTasks === true && plan.isProven !== true) {
    const why = 'no task runs on a node that matches the new constraints';
    failAtDeadline({ defaultMs: DEFAULT_DEADLINE_MS.short, why }, watchAll(progress), rollout);
    return;
  }
  const failing = progress.filter(
    ({ failedTask, facts }) => failedTask !== undefined && !hasPassedMonitor(facts, rollout),
  );
  const operation = operationOf(rollout);
  const message =
    failing.length === 0
      ? `${operation} completed`
      : `${operation} completed; new tasks failed in ${String(failing.length)} of ${String(progress.length)} slots`;
  plan.updateStatus = defined({
    ...revisionRollbackField(rollout.service),
    state: rollout.isRollback ? 'rollback_completed' : 'completed',
    startedAtMs,
    completedAtMs: nowMs,
    failure: rollout.service.updateStatus?.failure,
    message,
    failedSlots: failing.length === 0 ? undefined : failing.length,
  });
  plan.events.push({
    action: 'rollout.completed',
    severity: failing.length === 0 ? 'info' : 'warning',
    message,
    attributes: eventAttributes(failing.length, progress.length, rollout),
  });
}
