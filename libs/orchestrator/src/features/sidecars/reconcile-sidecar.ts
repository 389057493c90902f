import { hasReleaseFailed, slotOrNodeOf, type Task } from '@skep/model';

import { hasSamePlacement } from '../../core/revisions/revisions.ts';
import { planSlots } from '../../core/rollout/rollout.ts';
import { fillSlot } from '../../core/slots/plan-slot.ts';
import { isOccupied } from '../../core/slots/seats.ts';
import { emptyPlan, type ReconcileInput, type TaskPlan } from '../../core/slots/task-plan.ts';
import { byNewest, isActive, stoppingTasks, type Slot } from '../../core/tasks/slot.ts';

/**
 * Reconciles a sidecar, which has one slot for each active task of its target. Restarts and updates of the sidecar happen
 * within these slots. `followTargets` has already stopped the tasks of all other slots.
 */
export function reconcileSidecar(input: ReconcileInput, targets: readonly Task[]): TaskPlan {
  const plan = emptyPlan();
  const { service, tasks, node, createMax } = input;
  const byTarget = Map.groupBy(tasks.toSorted(byNewest), ({ targetTaskId }) => targetTaskId);
  const byReplica = Map.groupBy(tasks, slotOrNodeOf);
  const slots = targets.filter(isActive).map((target): Slot => {
    const { id, slot, nodeId, desiredState } = target;
    const position = {
      key: id,
      slot,
      targetTaskId: id,
      ...(slot === 0 && nodeId !== undefined && { nodeId }),
    };
    return {
      ...position,
      tasks: byTarget.get(id) ?? [],
      // The sidecar of the target's predecessor may still write to the same volumes.
      predecessors: stoppingTasks({ ...position, tasks: byReplica.get(slotOrNodeOf(target)) ?? [] }, node),
      isWaiting: desiredState !== 'running',
    };
  });
  const byUse = Map.groupBy(slots, (slot) => isOccupied(slot, input));
  const [occupied = [], vacant = []] = [byUse.get(true), byUse.get(false)];
  if (!planSlots(occupied, { ...input, hasVacancies: vacant.length > 0 }, plan)) {
    return plan;
  }
  // New placement rules can take effect only with a new task of the target, so that task must not get the old ones.
  const isMoving =
    !hasSamePlacement(service.spec, (service.lastGood ?? service).spec) && !hasReleaseFailed(service);
  for (const slot of vacant.slice(0, createMax)) {
    const history = byReplica.get(slotOrNodeOf(slot)) ?? [];
    fillSlot(slot, input, plan, { history, ...(isMoving && { revision: service }) });
  }
  plan.hasMore = vacant.length > createMax;
  return plan;
}
