// The rollout controller. It observes the slots, rules on the update, and otherwise chooses the next slots to replace.
import {
  hasReleaseFailed,
  isUpdatePaused,
  isUpdateUnfinished,
  isUpdating,
  revisionOf,
  type Service,
} from '@skep/model';

import { afterVerdict, type Verdict } from '../revisions/revisions.ts';
import { isOutOfService } from '../slots/handover.ts';
import { planSlot } from '../slots/plan-slot.ts';
import {
  ROLLOUT,
  wakeAt,
  type ReconcileInput,
  type Ruling,
  type SlotInput,
  type TaskPlan,
} from '../slots/task-plan.ts';
import { hasPassed } from '../tasks/proof.ts';
import { rolloutPolicy } from '../tasks/rollout-policy.ts';
import { isAvailable, isRunning, type Slot } from '../tasks/slot.ts';
import { DEFAULT_DEADLINE_MS } from '../tasks/update-deadline.ts';
import { isRun, judgeRevision } from './judge-revision.ts';
import { ruleOnDeadline, ruleOnFailures, ruleOnHold, ruleOnRetries } from './rollout-failure.ts';
import { RolloutProgress, watchAll, type RolloutPlan, type WatchedSlots } from './rollout-progress.ts';
import { completeRollout, operationOf } from './rollout-status.ts';
import { progressOf, type SlotProgress } from './slot-progress.ts';
import { ruleOnSpareCapacity } from './spare-capacity.ts';

export interface RolloutInput extends SlotInput {
  /** This pass fills empty slots, which the rollout does not see yet. */
  readonly hasVacancies?: boolean;
  /** A global service has old tasks on nodes that its constraints now exclude. They stop when a new task serves. */
  readonly hasLeavingTasks?: boolean;
}

/** Rules on the service, or else plans the given slots. Returns false after a ruling, which ends the pass. */
export function planSlots(
  slots: readonly Slot[],
  input: ReconcileInput & RolloutInput,
  plan: RolloutPlan,
): boolean {
  const observed = slots.map((slot) => progressOf(slot, input));
  const progress = isUpdating(input.service) ? new RolloutProgress(observed) : undefined;
  const ruling = ruleOnSlots(observed, progress, input, plan) ?? judgeRevision(input.tasks, input);
  if (ruling !== undefined) {
    plan.ruling = ruling;
    return false;
  }
  if (progress !== undefined) {
    plan.progress = progress;
  }
  const chosen = new Set(
    progress === undefined ? slotToRetry(observed, input) : nextSlots(progress, input, plan),
  );
  const withTurns = {
    ...input,
    takeTurn: turnsOf(input, () => observed.filter(({ isOut }) => isOut).length),
  };
  slots.forEach((slot) => planSlot(slot, withTurns, plan, chosen.has(slot)));
  return true;
}

/** Plans slots that no rollout replaces. */
export function keepSlots(slots: readonly Slot[], input: SlotInput, plan: TaskPlan): void {
  const countOut = (): number => slots.filter((slot) => isOutOfService(slot, input)).length;
  const withTurns = { ...input, takeTurn: turnsOf(input, countOut) };
  slots.forEach((slot) => planSlot(slot, withTurns, plan));
}

/** At most `parallelism` slots are out of service for a handover, whatever its cause is. */
export function turnsOf({ service }: SlotInput, countOut: () => number): () => boolean {
  const { parallelism } = rolloutPolicy(service);
  let out: number | undefined;
  return () => {
    out = (out ?? countOut()) + 1;
    return parallelism === 0 || out <= parallelism;
  };
}

/** Whether a user has paused a release that has not failed yet. Its replacements in progress can still fail. */
const mayFailWhilePaused = (service: Service): boolean =>
  service.updateStatus?.pausedBy !== undefined &&
  service.lastGood !== undefined &&
  !hasReleaseFailed(service);

/** Whether a service that is not being updated awaits a ruling that depends on all its slots: a retry, a failure or a proof. */
export const needsAllSlots = (service: Service): boolean =>
  service.updateStatus?.retryUntilMs !== undefined ||
  mayFailWhilePaused(service) ||
  (service.lastGood !== undefined && !isUpdateUnfinished(service));

/** Rules on the rollout of a service. It has a `progress` only while it is being updated. */
export function ruleOnSlots(
  observed: readonly SlotProgress[],
  progress: RolloutProgress | undefined,
  input: RolloutInput,
  plan: TaskPlan,
): Ruling | undefined {
  return progress === undefined ? ruleAtRest(observed, input, plan) : ruleOnRollout(progress, input, plan);
}

/** Rules on a service whose rollout is paused or over. */
function ruleAtRest(slots: readonly SlotProgress[], input: RolloutInput, plan: TaskPlan): Ruling | undefined {
  const { service, hold, nowMs } = input;
  if (hold !== undefined) {
    return undefined;
  }
  if (isUpdatePaused(service)) {
    return (mayFailWhilePaused(service) ? ruleOnFailures : ruleOnRetries)(watchAll(slots), input, plan);
  }
  // An update that completed without a task, as with no replicas, continues with its first tasks, so that it can fail.
  const isUntested = service.lastGood !== undefined && service.updateStatus?.failedSlots === undefined;
  const needsRollout = (slot: SlotProgress): boolean =>
    slot.phase === 'dirty' || (isUntested && (slot.phase === 'moving' || isFailing(slot, input)));
  if (slots.some(needsRollout)) {
    return { updateStatus: { state: 'updating', startedAtMs: nowMs, message: 'update in progress' } };
  }
  const isGood = service.lastGood !== undefined && input.hasVacancies !== true && isProvenBy(slots, input);
  return isGood ? { fields: afterVerdict(service, { state: 'good' }) } : undefined;
}

/** Rules on a rollout that is in progress. */
function ruleOnRollout(progress: RolloutProgress, input: RolloutInput, plan: TaskPlan): Ruling | undefined {
  if (input.hold !== undefined) {
    return ruleOnHold(input.hold, input, plan);
  }
  const slots = watchedOf(progress, input);
  const isOver =
    progress.dirtyCount === 0 &&
    input.hasVacancies !== true &&
    slots.watched.every(({ phase }) => phase === 'done');
  return (
    ruleOnFailures(slots, input, plan) ??
    (isOver
      ? ruleOnCompletion(progress.all(), input, plan)
      : ruleOnSpareCapacity(progress, slots, input, plan))
  );
}

export const watchedOf = (progress: RolloutProgress, { service, nowMs }: SlotInput): WatchedSlots =>
  progress.watch(nowMs - rolloutPolicy(service).delayNs / 1e6);

const hasNewTaskPassed = ({ next, slot: { tasks } }: SlotProgress, { service }: SlotInput): boolean =>
  (next === undefined
    ? tasks.slice(0, 1).filter(({ specVersion }) => specVersion === service.specVersion)
    : [next]
  ).some((task) => hasPassed(service, task));

const isFailing = (slot: SlotProgress, input: SlotInput): boolean =>
  slot.failedTask !== undefined && !hasNewTaskPassed(slot, input);

/** A revision is good when no old task is left, no new one awaits its proof, and at least one has passed. */
const isProvenBy = (slots: readonly SlotProgress[], input: SlotInput): boolean =>
  slots.every(({ old, phase }) => old === undefined && phase === 'done') &&
  slots.some((slot) => hasNewTaskPassed(slot, input));

function ruleOnCompletion(
  slots: readonly SlotProgress[],
  input: RolloutInput,
  plan: TaskPlan,
): Ruling | undefined {
  const isProven = isProvenBy(slots, input);
  if (input.hasLeavingTasks === true && !isProven) {
    const why = 'no task runs on a node that matches the new constraints';
    return ruleOnDeadline({ defaultMs: DEFAULT_DEADLINE_MS.short, why }, input, plan);
  }
  const failed = slots.filter((slot) => isFailing(slot, input)).length;
  // Tasks that wait for a node do not hold up the others, but they cannot be all that the update has to show.
  const waiting = isProven || failed > 0 ? [] : slots.filter(({ next }) => next !== undefined);
  if (waiting.length > 0) {
    return ruleOnFailures(watchAll(waiting.map((slot) => ({ ...slot, phase: 'moving' }))), input, plan);
  }
  const idle: Verdict = slots.length === 0 ? { isColdStart: true } : {};
  return completeRollout(input, isProven && !isRun(input) ? { state: 'good' } : idle, {
    failed,
    total: slots.length,
  });
}

/** Returns the slots to replace now. At most `parallelism` slots are moving, or within `delay` of their start. */
export function nextSlots(progress: RolloutProgress, input: RolloutInput, plan: TaskPlan): Slot[] {
  const { service, hold, nowMs, createMax } = input;
  const { dirtyCount } = progress;
  if (dirtyCount === 0 || hold !== undefined || input.hasVacancies === true) {
    return [];
  }
  const { parallelism, delayNs } = rolloutPolicy(service);
  const { watched } = watchedOf(progress, input);
  let busy = 0;
  for (const { phase, doneAtMs = -Infinity } of watched) {
    const dueMs = doneAtMs + delayNs / 1e6;
    busy += Number(phase === 'moving' || dueMs > nowMs);
    if (dueMs > nowMs) {
      wakeAt(plan, ROLLOUT, dueMs);
    }
  }
  const free = parallelism === 0 ? dirtyCount : Math.max(0, parallelism - busy);
  const count = free >= dirtyCount && keepsLastTask(progress, watched, input) ? dirtyCount - 1 : free;
  if (createMax < Math.min(count, dirtyCount)) {
    wakeAt(plan, ROLLOUT, nowMs);
  }
  return progress.nextDirty(Math.min(count, createMax)).map(({ slot }) => slot);
}

/**
 * Whether the last old task must wait until a new one has passed its monitor period. With stop-first, a release that
 * crashes after a second would otherwise replace every task before its first failure.
 */
function keepsLastTask(
  progress: RolloutProgress,
  watched: readonly SlotProgress[],
  { service }: SlotInput,
): boolean {
  const { order, parallelism, failureAction } = rolloutPolicy(service);
  return (
    order === 'stop-first' &&
    parallelism > 0 &&
    failureAction !== 'continue' &&
    operationOf(service) === 'update' &&
    service.lastGood !== undefined &&
    revisionOf(service).hasServed !== true &&
    watched.some(({ next }) => next?.specVersion === service.specVersion && isRunning(next)) &&
    progress.nextDirty(Infinity).some(({ old }) => old !== undefined && isRunning(old))
  );
}

/** A paused update that is retried needs one attempt. An adoption, a drain or a scale-down may have removed it. */
function slotToRetry(slots: readonly SlotProgress[], { service, hold }: SlotInput): Slot[] {
  const isAttempt = ({ next }: SlotProgress): boolean => next?.cause === 'update' && !isAvailable(next);
  if (service.updateStatus?.retryUntilMs === undefined || hold !== undefined) {
    return [];
  }
  const dirty = new RolloutProgress(slots).nextDirty(Infinity);
  const failed = dirty.filter(({ failedTask }) => failedTask !== undefined);
  return (failed.length > 0 || slots.some(isAttempt) ? failed : dirty.slice(0, 1)).map(({ slot }) => slot);
}
