import { isServingTask, isSidecar, isSuspended, startAfterOf, type Service } from '@skep/model';

import { isGone, slotsByNumber, stoppingTasks, type SlotFacts } from '../tasks/slot.ts';
import { reconcileSlot } from './reconcile-slot.ts';
import { isPreparedRetry } from './retry-queue.ts';
import { rolloutOf, type Rollout } from './rollout.ts';
import { progressOf, type SlotProgress } from './slot-progress.ts';
import { startReadyTasks } from './start-ready.ts';
import { emptyPlan, wakeAt, type PendingScaleUp, type IncrementalInput, type TaskPlan } from './task-plan.ts';
import { advanceRollout, needsAllSlots, planUpdate } from './update-plan.ts';

/**
 * Whether a service can be reconciled slot by slot once this full plan is applied. That requires that only a scale-up
 * remains, and that its slots are independent apart from a rollout, which {@link RolloutProgress} tracks.
 */
export function isSettled(service: Service, plan: TaskPlan): boolean {
  const { mode, labels, task } = service.spec;
  const canGrow = plan.growth !== undefined && plan.progress === undefined;
  return (
    mode.type === 'replicated' &&
    !isSidecar(service.spec) &&
    !isSuspended(service) &&
    service.stagedUpdate === undefined &&
    (plan.hasMore !== true || canGrow) &&
    plan.updateStatus === undefined &&
    !needsAllSlots(service) &&
    (task.placement?.maxReplicasPerNode ?? 0) === 0 &&
    startAfterOf(labels).length === 0
  );
}

/** The progress of a service's rollout, by slot number. */
export type RolloutProgress = Map<number, SlotProgress>;

export interface IncrementalPlan {
  readonly plan: TaskPlan;
  /** When the next pass is due for each reconciled slot. */
  readonly wakes: ReadonlyMap<number, number | undefined>;
}

/**
 * Reconciles only the given slots. The service must have been {@link isSettled}, and only its tasks and nodes may have
 * changed since. Updates `progress` for these slots and advances a rollout from it. Returns undefined if a full pass is
 * needed.
 */
export function reconcileSlots(
  input: IncrementalInput,
  slots: Iterable<number>,
  progress?: RolloutProgress,
): IncrementalPlan | undefined {
  const plan = emptyPlan();
  const rollout = rolloutOf(input, plan);
  const wakes = new Map<number, number | undefined>();
  for (const number of slots) {
    plan.wakeAtMs = undefined;
    const facts = reconcileSlotNumber(number, input, plan);
    if (facts === 'unclear') {
      return undefined;
    }
    if (facts === 'gone') {
      progress?.delete(number);
    } else if (progress !== undefined) {
      progress.set(number, progressOf(facts, rollout));
    } else if (!planWithoutRollout(facts, rollout)) {
      return undefined;
    }
    wakes.set(number, plan.wakeAtMs);
  }
  if (progress !== undefined) {
    advanceRollout([...progress.values()], rollout);
  }
  return { plan, wakes };
}

function reconcileSlotNumber(
  number: number,
  input: IncrementalInput,
  plan: TaskPlan,
): SlotFacts | 'gone' | 'unclear' {
  const { service } = input;
  const tasks = input.tasksOf(number).filter((task) => !isGone(task));
  // A removed slot stays empty.
  if (tasks.every(({ desiredState }) => desiredState === 'remove')) {
    return 'gone';
  }
  const [slot] = slotsByNumber(tasks);
  const mayBeQueued = tasks.some(isPreparedRetry) && tasks.some(isServingTask);
  if (slot === undefined || service.pendingDelete === true || mayBeQueued) {
    return 'unclear';
  }
  const { facts, isOccupied } = reconcileSlot(slot, { ...input, tasks }, plan);
  if (!isOccupied) {
    return 'unclear';
  }
  startReadyTasks(facts, input, plan);
  return facts;
}

/** Stops the tasks that a paused rollout has replaced. Returns false if a rollout has to start. */
function planWithoutRollout(facts: SlotFacts, rollout: Rollout): boolean {
  const { plan } = rollout;
  planUpdate([facts], rollout);
  if (plan.rolloutWakeAtMs !== undefined) {
    wakeAt(plan, plan.rolloutWakeAtMs);
    plan.rolloutWakeAtMs = undefined;
  }
  return plan.updateStatus === undefined;
}

/** Plans the next scale-up batch of an {@link isSettled} service. A full pass per batch would take quadratic time. */
export function continueScaleUp(input: IncrementalInput, { afterSlot, count }: PendingScaleUp): TaskPlan {
  const plan = emptyPlan();
  const batchSize = Math.min(count, input.createMax);
  let slot = afterSlot;
  while (plan.create.length < batchSize) {
    slot += 1;
    const tasks = input.tasksOf(slot).filter((task) => !isGone(task));
    const [existing] = slotsByNumber(tasks);
    const isTaken =
      existing !== undefined && reconcileSlot(existing, { ...input, tasks }, emptyPlan()).isOccupied;
    if (!isTaken) {
      const hasToWait = existing !== undefined && stoppingTasks(existing, input.node).length > 0;
      plan.create.push({ slot, desiredState: hasToWait ? 'ready' : 'running' });
    }
  }
  if (batchSize < count) {
    plan.growth = { afterSlot: slot, count: count - batchSize };
  }
  return plan;
}
