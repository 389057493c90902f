import { isDeepEqual } from '@skep/kernel';
import {
  isSidecar,
  isSuspended,
  isUpdateUnfinished,
  startAfterOf,
  type Service,
  type Task,
} from '@skep/model';

import { isSameRelease } from '../revisions/revisions.ts';
import { fillSlot, planSlot } from '../slots/plan-slot.ts';
import { allows, isOccupied } from '../slots/seats.ts';
import { isExcluded } from '../slots/task-fitness.ts';
import { emptyPlan, type IncrementalInput, type PendingScaleUp, type TaskPlan } from '../slots/task-plan.ts';
import { isGone, slotsByNode, slotsByNumber, type Slot } from '../tasks/slot.ts';
import { judgeRevision } from './judge-revision.ts';
import { emptySlot } from './reconcile-replicated.ts';
import type { RolloutPlan, RolloutProgress } from './rollout-progress.ts';
import { needsAllSlots, nextSlots, ruleOnSlots, turnsOf, watchedOf } from './rollout.ts';
import { progressOf } from './slot-progress.ts';

/** What the passes over single slots need to know about the other slots of a service. */
export interface SettledService extends Pick<RolloutPlan, 'progress' | 'filledUpToSlot'> {
  /** The service does not wait for its dependencies because this task has started. A change of it needs a full pass. */
  readonly startedTaskId: string | undefined;
}

/**
 * Returns the state of a service that can be reconciled slot by slot once this full plan is applied. That requires that
 * only a scale-up remains, and that its slots are independent apart from a rollout. `startedTask` finds the task that ends
 * its wait for dependencies.
 */
export function settledStateOf(
  service: Service,
  plan: RolloutPlan,
  startedTask: () => Task | undefined,
): SettledService | undefined {
  const { progress, filledUpToSlot } = plan;
  const canGrow = plan.growth !== undefined && progress === undefined;
  if (
    !hasIndependentSlots(service) ||
    plan.hasLinkedSlots === true ||
    plan.ruling !== undefined ||
    (plan.hasMore === true && !canGrow)
  ) {
    return undefined;
  }
  const hasDependencies = startAfterOf(service.spec.labels).length > 0;
  const started = hasDependencies ? startedTask() : undefined;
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
  revisions: undefined,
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

/**
 * Reconciles only the given slots. The service must have been settled, and only its tasks and nodes may have
 * changed since. Updates `progress` for these slots and advances a rollout from it. Returns undefined if a full pass is
 * needed, as for any ruling.
 */
export function reconcileSlots(
  input: IncrementalInput,
  keys: Iterable<string>,
  progress?: RolloutProgress,
): TaskPlan | undefined {
  const plan = emptyPlan();
  const slots = new Set<Slot>();
  for (const key of keys) {
    const slot = slotOf(key, input);
    if (slot === 'unclear') {
      return undefined;
    }
    if (slot === 'gone') {
      progress?.delete(key);
    } else {
      slots.add(slot);
    }
  }
  const observed = [...slots].map((slot) => progressOf(slot, input));
  observed.forEach((each) => progress?.set(each));
  const ruling =
    ruleOnSlots(observed, progress, input, plan) ??
    judgeRevision(
      observed.flatMap(({ slot }) => slot.tasks),
      input,
    );
  if (ruling !== undefined) {
    return undefined;
  }
  const chosen = new Set(progress && nextSlots(progress, input, plan));
  const takeTurn = turnsOf(input, () => {
    // Only a rollout keeps track of the other slots.
    plan.hasLinkedSlots = progress === undefined;
    return progress === undefined
      ? 0
      : watchedOf(progress, input).watched.filter(({ isOut }) => isOut).length;
  });
  const withTurns = { ...input, takeTurn };
  new Set([...slots, ...chosen]).forEach((slot) => planSlot(slot, withTurns, plan, chosen.has(slot)));
  return plan.hasLinkedSlots === true ? undefined : plan;
}

function slotOf(key: string, input: IncrementalInput): Slot | 'gone' | 'unclear' {
  const { service } = input;
  const tasks = input.tasksOf(key).filter((task) => !isGone(task));
  const isGlobal = service.spec.mode.type === 'global';
  // A removed replica stays empty, but a node may need a new task.
  if (tasks.every(({ desiredState }) => desiredState === 'remove')) {
    return isGlobal ? 'unclear' : 'gone';
  }
  const [slot] = isGlobal ? slotsByNode(tasks) : slotsByNumber(tasks);
  if (slot === undefined || service.pendingDelete === true || !isOccupied(slot, input)) {
    return 'unclear';
  }
  const needsOtherNodes =
    isGlobal && (!allows(slot, service, input) || tasks.some((task) => isExcluded(task, input)));
  return needsOtherNodes ? 'unclear' : slot;
}

/** Plans the next scale-up batch of a settled service. A full pass per batch would take quadratic time. */
export function continueScaleUp(input: IncrementalInput, { afterSlot, count }: PendingScaleUp): TaskPlan {
  const plan = emptyPlan();
  const batchSize = Math.min(count, input.createMax);
  let slot = afterSlot;
  while (plan.create.length < batchSize) {
    slot += 1;
    const tasks = input.tasksOf(String(slot)).filter((task) => !isGone(task));
    const [existing = emptySlot(slot)] = slotsByNumber(tasks);
    if (!isOccupied(existing, input)) {
      fillSlot(existing, input, plan);
    }
  }
  plan.filledUpToSlot = slot;
  if (batchSize < count) {
    plan.growth = { afterSlot: slot, count: count - batchSize };
  }
  return plan;
}
