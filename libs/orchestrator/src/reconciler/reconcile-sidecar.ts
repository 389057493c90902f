import { slotOrNodeOf, type Task } from '@skep/model';

import { hasReleaseFailed, hasSamePlacement } from '../tasks/good-revision.ts';
import { byNewest, isActive, stoppingTasks, type Slot, type SlotFacts } from '../tasks/slot.ts';
import { reconcileSlot } from './reconcile-slot.ts';
import { rolloutOf } from './rollout.ts';
import { fillsWithLastGood } from './slot-revisions.ts';
import { startReadyTasks } from './start-ready.ts';
import { positionOf } from './successor.ts';
import { emptyPlan, type ReconcileInput, type TaskPlan } from './task-plan.ts';
import { planUpdate } from './update-plan.ts';

/**
 * Reconciles a sidecar, which has one slot for each active task of its target. Restarts and updates of the sidecar happen
 * within these slots. `followTargets` has already stopped the tasks of all other slots.
 */
export function reconcileSidecar(input: ReconcileInput, targets: readonly Task[]): TaskPlan {
  const plan = emptyPlan();
  const byTarget = Map.groupBy(input.tasks.toSorted(byNewest), ({ targetTaskId }) => targetTaskId);
  const byReplica = Map.groupBy(input.tasks, slotOrNodeOf);
  const isLastGood = startsWithLastGood(input);
  const slots: SlotFacts[] = [];
  for (const target of targets.filter(isActive)) {
    const slot = slotOf(target, byTarget.get(target.id) ?? []);
    const { facts, isOccupied } = reconcileSlot(slot, input, plan);
    const replicaTasks = byReplica.get(slotOrNodeOf(target)) ?? [];
    if (isOccupied) {
      slots.push({ ...facts, replicaTasks });
    } else if (plan.create.length < input.createMax) {
      plan.create.push({ ...positionOf(slot), desiredState: 'ready', isLastGood });
    } else {
      plan.hasMore = true;
    }
    if (target.desiredState === 'running') {
      // The sidecar of the target's predecessor may still write to the same volumes.
      const earlier = stoppingTasks({ ...slot, tasks: replicaTasks }, input.node);
      startReadyTasks({ ...facts, stopping: [...facts.stopping, ...earlier] }, input, plan);
    }
  }
  // A slot that is filled in this pass is unavailable, but the update would not count it against its parallelism.
  if (slots.length < targets.filter(isActive).length) {
    plan.hasMore = true;
  } else {
    planUpdate(slots, rolloutOf(input, plan));
  }
  // Only `startReadyTasks` knows when the task of a slot may start.
  return { ...plan, create: plan.create.map((task) => ({ ...task, desiredState: 'ready' })) };
}

function slotOf({ id, slot, nodeId }: Task, tasks: readonly Task[]): Slot {
  return {
    key: id,
    slot,
    targetTaskId: id,
    tasks,
    ...(slot === 0 && nodeId !== undefined ? { nodeId } : {}),
  };
}

/** New placement rules can take effect only with a new task of the target, so that task must not get the old ones. */
function startsWithLastGood(input: ReconcileInput): boolean {
  const { service } = input;
  const isMoving =
    !hasSamePlacement(service.spec, (service.lastGood ?? service).spec) && !hasReleaseFailed(service);
  return !isMoving && fillsWithLastGood(input);
}
