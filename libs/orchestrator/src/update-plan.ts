import type { Service, UpdateState } from '@skep/model';

import { isRollback, rolloutPolicy, type RolloutPolicy } from './rollout-policy.ts';
import { isRunning, type Slot, type SlotFacts } from './slot.ts';
import { hasProved, progressOf, type RolloutView, type SlotProgress } from './slot-progress.ts';
import { wakeRollout, type NewTask, type TaskPlan } from './task-plan.ts';

export interface Rollout extends RolloutView {
  readonly startedAtMs: number;
  readonly isRollback: boolean;
  readonly plan: TaskPlan;
  /** Most tasks to make in one go. */
  readonly createMax: number;
}

/**
 * One step of a rolling update. Everything is read from the tasks, so that a new leader goes on where the old one was.
 * At most `parallelism` slots are between their old and new task or within `delay` of having started; new tasks that
 * end by themselves before they have run for `monitor` count as failures; the failure action follows when more than
 * the tolerated share of slots failed. Start-first, the old task stays until the new one has run for `monitor`.
 * Finished when all slots are done and the last has been watched for `monitor`.
 */
export function planUpdate(
  service: Service,
  slots: readonly SlotFacts[],
  context: Pick<Rollout, 'nowMs' | 'plan' | 'createMax'>,
): void {
  const { nowMs, plan } = context;
  const rollout = rolloutOf(service, context);
  const state = service.updateStatus?.state;
  const isUnderWay = state === 'updating' || state === 'rollback_started';
  const isOld = ({ outdated, isFinished }: SlotFacts): boolean => outdated.length > 0 || isFinished;
  if (!isUnderWay && !slots.some(isOld)) {
    return;
  }
  const progress = slots.map((facts) => progressOf(facts, rollout));
  if (isUnderWay) {
    plan.progress = progress;
    goOn(progress, rollout);
    return;
  }
  stopReplaced(progress, rollout);
  const dirty = progress.filter(({ phase }) => phase === 'dirty');
  if (state === 'paused' || state === 'rollback_paused' || dirty.length === 0) {
    return;
  }
  plan.updateStatus = { state: 'updating', startedAtMs: nowMs, message: 'update in progress' };
  if (!actOnFailures(progress, rollout)) {
    replaceNext(dirty, progress, rollout);
  }
}

/** The next step of a rollout that is under way. */
export function goOn(progress: readonly SlotProgress[], rollout: Rollout): void {
  stopReplaced(progress, rollout);
  if (actOnFailures(progress, rollout)) {
    return;
  }
  const dirty = progress.filter(({ phase }) => phase === 'dirty');
  replaceNext(dirty, progress, rollout);
  if (dirty.length === 0) {
    finishWhenWatched(progress, rollout);
  }
}

export function rolloutOf(service: Service, context: Pick<Rollout, 'nowMs' | 'plan' | 'createMax'>): Rollout {
  return {
    ...context,
    service,
    policy: rolloutPolicy(service),
    startedAtMs: service.updateStatus?.startedAtMs ?? context.nowMs,
    isRollback: isRollback(service),
  };
}

/** The old task goes once the new one can take its place. Also ends what a rollback makes superfluous. */
function stopReplaced(progress: readonly SlotProgress[], { nowMs, plan }: Rollout): void {
  for (const { facts, relievedAtMs } of progress) {
    if (relievedAtMs === undefined) {
      continue;
    }
    if (relievedAtMs > nowMs) {
      wakeRollout(plan, relievedAtMs);
      continue;
    }
    facts.outdated.forEach(({ id }) => plan.stop.push({ taskId: id, desiredState: 'shutdown' }));
  }
}

/** Pauses or rolls back when too many failed; true when the rollout stops here. */
function actOnFailures(progress: readonly SlotProgress[], rollout: Rollout): boolean {
  const { policy, service, plan, nowMs, startedAtMs } = rollout;
  const isGoingBack = rollout.isRollback;
  const failed = progress.flatMap(({ failedTask }) => failedTask ?? []);
  const [task] = failed;
  if (
    task === undefined ||
    policy.failureAction === 'continue' ||
    failed.length * 1000 <= policy.maxFailurePerMille * progress.length
  ) {
    return false;
  }
  const cause = `due to failure or early termination of task ${task.id}`;
  const attributes = { failed: String(failed.length), total: String(progress.length) };
  if (policy.failureAction === 'rollback' && !isGoingBack && service.previousSpec !== undefined) {
    rollBack(plan);
    plan.updateStatus = {
      state: 'rollback_started',
      startedAtMs: nowMs,
      message: `update rolled back ${cause}`,
    };
    plan.events.push({
      action: 'rollout.rolled-back',
      severity: 'error',
      message: plan.updateStatus.message,
      attributes,
    });
    return true;
  }
  const state: UpdateState = isGoingBack ? 'rollback_paused' : 'paused';
  plan.updateStatus = {
    state,
    startedAtMs,
    message: `${isGoingBack ? 'rollback' : 'update'} paused ${cause}`,
  };
  plan.events.push({
    action: 'rollout.paused',
    severity: 'error',
    message: plan.updateStatus.message,
    attributes,
  });
  return true;
}

/**
 * From here on the service wants its previous spec. What this plan was about to make or start was meant for the other
 * one: the next turn, which follows at once, decides anew.
 */
function rollBack(plan: TaskPlan): void {
  plan.isRollingBack = true;
  plan.create.splice(0);
  plan.start.splice(0);
  plan.hasMore = true;
}

function replaceNext(
  dirty: readonly SlotProgress[],
  progress: readonly SlotProgress[],
  { policy, nowMs, plan, createMax }: Rollout,
): void {
  if (dirty.length === 0) {
    return;
  }
  const delayMs = policy.delayNs / 1e6;
  let busy = 0;
  for (const { phase, doneAtMs } of progress) {
    const isCooling = doneAtMs !== undefined && doneAtMs + delayMs > nowMs;
    if (phase === 'moving' || isCooling) {
      busy += 1;
    }
    if (isCooling) {
      wakeRollout(plan, doneAtMs + delayMs);
    }
  }
  const room = policy.parallelism === 0 ? dirty.length : Math.max(0, policy.parallelism - busy);
  const now = Math.max(0, Math.min(room, createMax - plan.create.length));
  if (now < Math.min(room, dirty.length)) {
    wakeRollout(plan, nowMs);
  }
  inOrder(dirty)
    .slice(0, now)
    .forEach((facts) => replaceSlot(facts, policy, plan));
}

/** Slots that do not serve anyway go first, and slots that may have to wait for disk space go last. */
function inOrder(dirty: readonly SlotProgress[]): SlotFacts[] {
  const [idle, serving, blocked]: [SlotFacts[], SlotFacts[], SlotFacts[]] = [[], [], []];
  for (const { facts } of dirty) {
    (facts.isOnFullDisk === true ? blocked : facts.outdated.some(isRunning) ? serving : idle).push(facts);
  }
  return [idle, serving, blocked].flatMap((facts) => facts.sort((a, b) => compareSlots(a.slot, b.slot)));
}

function compareSlots(a: Slot, b: Slot): number {
  return a.slot - b.slot || (a.key < b.key ? -1 : 1);
}

function replaceSlot(
  { slot, outdated, stopping, isOnFullDisk }: SlotFacts,
  policy: RolloutPolicy,
  plan: TaskPlan,
): void {
  const place: Pick<NewTask, 'slot' | 'nodeId'> =
    slot.nodeId === undefined ? { slot: slot.slot } : { slot: 0, nodeId: slot.nodeId };
  if (policy.order === 'start-first') {
    // One copy more than usual, not two: what still ends from a change before this one goes first.
    plan.create.push({ ...place, desiredState: stopping.length > 0 ? 'ready' : 'running' });
    return;
  }
  // On a full disk, `keepUpSlot` stops the old task once the new one has a node.
  if (isOnFullDisk !== true) {
    outdated.forEach(({ id }) => plan.stop.push({ taskId: id, desiredState: 'shutdown' }));
  }
  const hasToWait = stopping.length > 0 || outdated.some(({ nodeId }) => nodeId !== undefined);
  plan.create.push({ ...place, desiredState: hasToWait ? 'ready' : 'running' });
}

function finishWhenWatched(progress: readonly SlotProgress[], rollout: Rollout): void {
  const { policy, plan, nowMs, startedAtMs } = rollout;
  // A task that this very plan makes is not among those looked at.
  if (plan.create.length > 0 || progress.some(({ phase }) => phase === 'moving')) {
    return;
  }
  const lastMs = Math.max(0, ...progress.map(({ doneAtMs }) => doneAtMs ?? 0));
  const watchedAtMs = lastMs + policy.monitorNs / 1e6;
  if (lastMs > 0 && watchedAtMs > nowMs) {
    wakeRollout(plan, watchedAtMs);
    return;
  }
  const failing = progress.filter(
    ({ failedTask, facts }) => failedTask !== undefined && !hasProved(facts, rollout),
  );
  const what = rollout.isRollback ? 'rollback' : 'update';
  // The console of 0.2.0 matches the end of this message, including the word "places".
  const message =
    failing.length === 0
      ? `${what} completed`
      : `${what} completed; new tasks failed in ${String(failing.length)} of ${String(progress.length)} places`;
  plan.updateStatus = {
    state: rollout.isRollback ? 'rollback_completed' : 'completed',
    startedAtMs,
    completedAtMs: nowMs,
    message,
    ...(failing.length === 0 ? {} : { failedSlots: failing.length }),
  };
  plan.events.push({
    action: 'rollout.completed',
    severity: failing.length === 0 ? 'info' : 'warning',
    message,
    attributes: { failed: String(failing.length), total: String(progress.length) },
  });
}
