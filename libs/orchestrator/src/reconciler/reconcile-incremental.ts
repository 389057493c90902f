import { isDeepEqual } from '@skep/kernel';
import {
  isServingTask,
  isSidecar,
  isSuspended,
  isUpdateUnfinished,
  startAfterOf,
  type Service,
  type Task,
} from '@skep/model';

import { isSameRelease } from '../tasks/good-revision.ts';
import { isGone, slotsByNode, slotsByNumber, type SlotFacts } from '../tasks/slot.ts';
import { canBeUpdated } from './reconcile-global.ts';
import { isShuttingDown } from './reconcile-replicated.ts';
import { reconcileSlot } from './reconcile-slot.ts';
import { isPreparedRetry } from './retry-queue.ts';
import type { RolloutProgress } from './rollout-progress.ts';
import { rolloutOf, type Rollout } from './rollout.ts';
import { progressOf } from './slot-progress.ts';
import { startedTaskOf } from './start-order.ts';
import { startReadyTasks } from './start-ready.ts';
import { isExcluded } from './task-fitness.ts';
import { emptyPlan, wakeAt, type PendingScaleUp, type IncrementalInput, type TaskPlan } from './task-plan.ts';
import { advanceRollout, needsAllSlots, planUpdate } from './update-plan.ts';

/** What the passes over single slots need to know about the other slots of a service. */
export interface SettledService extends Pick<TaskPlan, 'progress' | 'filledUpToSlot'> {
  /** The service does not wait for its dependencies because this task has started. A change of it needs a full pass. */
  readonly startedTaskId: string | undefined;
}

/**
 * Returns the state of a service that can be reconciled slot by slot once this full plan is applied. That requires that
 * only a scale-up remains, and that its slots are independent apart from a rollout. `tasks` are those after the plan.
 */
export function settledStateOf(
  service: Service,
  plan: TaskPlan,
  tasks: readonly Task[],
): SettledService | undefined {
  const { progress, filledUpToSlot } = plan;
  const canGrow = plan.growth !== undefined && progress === undefined;
  if (
    !hasIndependentSlots(service) ||
    plan.hasLinkedSlots === true ||
    plan.updateStatus !== undefined ||
    (plan.hasMore === true && !canGrow)
  ) {
    return undefined;
  }
  const hasDependencies = startAfterOf(service.spec.labels).length > 0;
  const started = hasDependencies ? startedTaskOf(service, tasks) : undefined;
  return hasDependencies && started === undefined
    ? undefined
    : { ...(progress && { progress }), filledUpToSlot, startedTaskId: started?.id };
}

const hasIndependentSlots = (service: Service): boolean =>
  (service.spec.mode.type === 'replicated' || service.spec.mode.type === 'global') &&
  !isSidecar(service.spec) &&
  !isSuspended(service) &&
  service.stagedUpdate === undefined &&
  !needsAllSlots(service);

/** The fields that a scale command writes. Without a release in progress, they have no effect on existing tasks. */
const SCALE_FIELDS = {
  spec: undefined,
  previousSpec: undefined,
  previousSpecVersion: undefined,
  priorGood: undefined,
  isPreviousUnserved: undefined,
  updateStatus: undefined,
  lastAutoscale: undefined,
  changedFrom: undefined,
  version: undefined,
  updatedAtMs: undefined,
} satisfies Partial<Record<keyof Service, undefined>>;

/** Returns the number of replicas that a change adds to a service that has some. Returns 0 if it does anything else. */
export function addedReplicas(before: Service, after: Service): number {
  const [from, to] = [before.spec.mode, after.spec.mode];
  if (from.type !== 'replicated' || to.type !== 'replicated' || from.replicas === 0) {
    return 0;
  }
  const isScale =
    [before, after].every((each) => each.lastGood === undefined && !isUpdateUnfinished(each)) &&
    isSameRelease(before.spec, after.spec) &&
    isDeepEqual({ ...before, ...SCALE_FIELDS }, { ...after, ...SCALE_FIELDS });
  return isScale ? Math.max(0, to.replicas - from.replicas) : 0;
}

export interface IncrementalPlan {
  readonly plan: TaskPlan;
  /** When the next pass is due for each reconciled slot. */
  readonly wakes: ReadonlyMap<string, number | undefined>;
}

/**
 * Reconciles only the given slots. The service must have been settled, and only its tasks and nodes may have
 * changed since. Updates `progress` for these slots and advances a rollout from it. Returns undefined if a full pass is
 * needed.
 */
export function reconcileSlots(
  input: IncrementalInput,
  slots: Iterable<string>,
  progress?: RolloutProgress,
): IncrementalPlan | undefined {
  const plan = emptyPlan();
  const rollout = rolloutOf(input, plan);
  const wakes = new Map<string, number | undefined>();
  for (const key of slots) {
    plan.wakeAtMs = undefined;
    const facts = reconcileSlotByKey(key, input, plan);
    if (facts === 'unclear') {
      return undefined;
    }
    if (facts === 'gone') {
      progress?.delete(key);
    } else if (progress !== undefined) {
      progress.set(progressOf(facts, rollout));
    } else if (!planWithoutRollout(facts, rollout)) {
      return undefined;
    }
    wakes.set(key, plan.wakeAtMs);
  }
  if (progress !== undefined) {
    advanceRollout(progress, rollout);
  }
  return { plan, wakes };
}

function reconcileSlotByKey(
  key: string,
  input: IncrementalInput,
  plan: TaskPlan,
): SlotFacts | 'gone' | 'unclear' {
  const { service } = input;
  const tasks = input.tasksOf(key).filter((task) => !isGone(task));
  const isGlobal = service.spec.mode.type === 'global';
  // A removed replica stays empty, but a node may need a new task.
  if (tasks.every(({ desiredState }) => desiredState === 'remove')) {
    return isGlobal ? 'unclear' : 'gone';
  }
  const [slot] = isGlobal ? slotsByNode(tasks) : slotsByNumber(tasks);
  const mayBeQueued = tasks.some(isPreparedRetry) && tasks.some(isServingTask);
  const slotInput = { ...input, tasks };
  const needsOtherNodes = isGlobal && tasks.some((task) => isExcluded(task, slotInput));
  if (slot === undefined || service.pendingDelete === true || mayBeQueued || needsOtherNodes) {
    return 'unclear';
  }
  const { facts, isOccupied } = reconcileSlot(slot, slotInput, plan);
  if (!isOccupied || (isGlobal && !canBeUpdated(slot, input))) {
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

/** Plans the next scale-up batch of a settled service. A full pass per batch would take quadratic time. */
export function continueScaleUp(input: IncrementalInput, { afterSlot, count }: PendingScaleUp): TaskPlan {
  const plan = emptyPlan();
  const batchSize = Math.min(count, input.createMax);
  let slot = afterSlot;
  while (plan.create.length < batchSize) {
    slot += 1;
    const tasks = input.tasksOf(String(slot)).filter((task) => !isGone(task));
    const [existing] = slotsByNumber(tasks);
    const isTaken =
      existing !== undefined && reconcileSlot(existing, { ...input, tasks }, emptyPlan()).isOccupied;
    if (!isTaken) {
      const hasToWait = existing !== undefined && isShuttingDown(existing, input);
      plan.create.push({ slot, desiredState: hasToWait ? 'ready' : 'running' });
    }
  }
  plan.filledUpToSlot = slot;
  if (batchSize < count) {
    plan.growth = { afterSlot: slot, count: count - batchSize };
  }
  return plan;
}
