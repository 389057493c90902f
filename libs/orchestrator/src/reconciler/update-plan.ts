import type { Service, UpdateState, UpdateStatus } from '@skep/model';

import { isRunning, type Slot, type SlotFacts } from '../tasks/slot.ts';
import { isRollback, rolloutPolicy, type RolloutPolicy } from './rollout-policy.ts';
import { hasPassedMonitor, progressOf, type RolloutView, type SlotProgress } from './slot-progress.ts';
import { wakeRollout, type NewTask, type TaskPlan } from './task-plan.ts';

export interface Rollout extends RolloutView {
  readonly startedAtMs: number;
  readonly isRollback: boolean;
  readonly plan: TaskPlan;
  /** Maximum number of tasks created in one pass. */
  readonly createMax: number;
}

/**
 * Plans one step of a rolling update. All state is derived from the tasks, so a new leader resumes the update.
 * At most `parallelism` slots are being replaced or within `delay` of their start. A new task that exits within
 * `monitor` is a failure, and the failure action applies once the maximum failure ratio is exceeded. With start-first,
 * the old task stays until the new one has run for `monitor`. The update completes when all slots are done and the last
 * has been monitored.
 */
export function planUpdate(
  service: Service,
  slots: readonly SlotFacts[],
  context: Pick<Rollout, 'nowMs' | 'plan' | 'createMax'>,
): void {
  const { nowMs, plan } = context;
  const rollout = rolloutOf(service, context);
  const state = service.updateStatus?.state;
  const isInProgress = state === 'updating' || state === 'rollback_started';
  const isOld = ({ outdated, isFinished }: SlotFacts): boolean => outdated.length > 0 || isFinished;
  if (!isInProgress && !slots.some(isOld)) {
    return;
  }
  const progress = slots.map((facts) => progressOf(facts, rollout));
  if (isInProgress) {
    plan.progress = progress;
    advanceRollout(progress, rollout);
    return;
  }
  stopReplaced(progress, rollout);
  const dirty = progress.filter(({ phase }) => phase === 'dirty');
  if (state === 'paused' || state === 'rollback_paused' || dirty.length === 0) {
    return;
  }
  plan.updateStatus = { state: 'updating', startedAtMs: nowMs, message: 'update in progress' };
  if (!applyFailureAction(progress, rollout)) {
    replaceNext(dirty, progress, rollout);
  }
}

/** Plans the next step of a rollout that is in progress. */
export function advanceRollout(progress: readonly SlotProgress[], rollout: Rollout): void {
  stopReplaced(progress, rollout);
  if (applyFailureAction(progress, rollout)) {
    return;
  }
  const dirty = progress.filter(({ phase }) => phase === 'dirty');
  replaceNext(dirty, progress, rollout);
  if (dirty.length === 0) {
    completeAfterMonitor(progress, rollout);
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
    facts.outdated.forEach(({ id }) => plan.stop.push({ taskId: id, desiredState: 'shutdown' }));
  }
}

/** Pauses or rolls back if too many slots failed. Returns true if it did. */
function applyFailureAction(progress: readonly SlotProgress[], rollout: Rollout): boolean {
  const { policy, service, plan, nowMs, startedAtMs } = rollout;
  const isRollingBack = rollout.isRollback;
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
  const attributes = eventAttributes(failed.length, progress, rollout);
  if (policy.failureAction === 'rollback' && !isRollingBack && service.previousSpec !== undefined) {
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
  const state: UpdateState = isRollingBack ? 'rollback_paused' : 'paused';
  plan.updateStatus = {
    ...revisionRollbackField(service),
    state,
    startedAtMs,
    message: `${operationOf(rollout)} paused ${cause}`,
  };
  plan.events.push({
    action: 'rollout.paused',
    severity: 'error',
    message: plan.updateStatus.message,
    attributes,
  });
  return true;
}

/** The mark of a rollback to a revision lasts until that rollout ends. */
function revisionRollbackField({ updateStatus }: Service): Pick<UpdateStatus, 'isRevisionRollback'> {
  return updateStatus?.isRevisionRollback === true && updateStatus.state === 'updating'
    ? { isRevisionRollback: true }
    : {};
}

function operationOf(rollout: Rollout): 'rollback' | 'update' {
  return rollout.isRollback || revisionRollbackField(rollout.service).isRevisionRollback === true
    ? 'rollback'
    : 'update';
}

function eventAttributes(
  failed: number,
  progress: readonly SlotProgress[],
  rollout: Rollout,
): Record<string, string> {
  return {
    failed: String(failed),
    total: String(progress.length),
    ...(operationOf(rollout) === 'rollback' ? { rollback: 'true' } : {}),
  };
}

/** Switches to the previous spec and discards the planned creates and starts. The next pass replans immediately. */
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
    const isInDelay = doneAtMs !== undefined && doneAtMs + delayMs > nowMs;
    if (phase === 'moving' || isInDelay) {
      busy += 1;
    }
    if (isInDelay) {
      wakeRollout(plan, doneAtMs + delayMs);
    }
  }
  const capacity = policy.parallelism === 0 ? dirty.length : Math.max(0, policy.parallelism - busy);
  const batchSize = Math.max(0, Math.min(capacity, createMax - plan.create.length));
  if (batchSize < Math.min(capacity, dirty.length)) {
    wakeRollout(plan, nowMs);
  }
  replacementOrder(dirty)
    .slice(0, batchSize)
    .forEach((facts) => replaceSlot(facts, policy, plan));
}

/** Orders slots without a running task first, and slots that may have to wait for disk space last. */
function replacementOrder(dirty: readonly SlotProgress[]): SlotFacts[] {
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
  const position: Pick<NewTask, 'slot' | 'nodeId'> =
    slot.nodeId === undefined ? { slot: slot.slot } : { slot: 0, nodeId: slot.nodeId };
  if (policy.order === 'start-first') {
    // Surge by one task at most: wait for tasks that are still stopping from an earlier change.
    plan.create.push({ ...position, desiredState: stopping.length > 0 ? 'ready' : 'running' });
    return;
  }
  // On a full disk, `reconcileSlot` stops the old task once the new one has a node.
  if (isOnFullDisk !== true) {
    outdated.forEach(({ id }) => plan.stop.push({ taskId: id, desiredState: 'shutdown' }));
  }
  const hasToWait = stopping.length > 0 || outdated.some(({ nodeId }) => nodeId !== undefined);
  plan.create.push({ ...position, desiredState: hasToWait ? 'ready' : 'running' });
}

function completeAfterMonitor(progress: readonly SlotProgress[], rollout: Rollout): void {
  const { policy, plan, nowMs, startedAtMs } = rollout;
  // `progress` does not include the tasks that this plan creates.
  if (plan.create.length > 0 || progress.some(({ phase }) => phase === 'moving')) {
    return;
  }
  const lastMs = Math.max(0, ...progress.map(({ doneAtMs }) => doneAtMs ?? 0));
  const monitorEndMs = lastMs + policy.monitorNs / 1e6;
  if (lastMs > 0 && monitorEndMs > nowMs) {
    wakeRollout(plan, monitorEndMs);
    return;
  }
  const failing = progress.filter(
    ({ failedTask, facts }) => failedTask !== undefined && !hasPassedMonitor(facts, rollout),
  );
  const operation = operationOf(rollout);
  // The console of 0.2.0 matches the end of this message, including the word "places".
  const message =
    failing.length === 0
      ? `${operation} completed`
      : `${operation} completed; new tasks failed in ${String(failing.length)} of ${String(progress.length)} places`;
  plan.updateStatus = {
    ...revisionRollbackField(rollout.service),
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
    attributes: eventAttributes(failing.length, progress, rollout),
  });
}
