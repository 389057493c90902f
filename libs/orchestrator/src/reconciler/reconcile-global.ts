import {
  constraintSubject,
  constraintsOf,
  isLostTask,
  matchesConstraint,
  type Node,
  type Service,
} from '@skep/model';

import { slotsByNode, stoppingTasks, type Slot } from '../tasks/slot.ts';
import { reconcileSlot, type SlotResult } from './reconcile-slot.ts';
import { startReadyTasks } from './start-ready.ts';
import { emptyPlan, type ReconcileInput, type TaskPlan } from './task-plan.ts';
import { planUpdate } from './update-plan.ts';

/** Returns the ready, active nodes that match a global service's constraints, sorted by ID. */
export function eligibleNodes(service: Service, nodes: readonly Node[]): Node[] {
  const constraints = constraintsOf(service.spec.task.placement);
  return nodes
    .filter(
      (node) =>
        node.status.state === 'ready' &&
        node.spec.availability === 'active' &&
        (constraints.length === 0 ||
          constraints.every((constraint) => matchesConstraint(constraint, constraintSubject(node)))),
    )
    .sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** Plans a task for each eligible node that has none. The new task waits if an old one is still stopping there. */
export function fillNodes(
  input: ReconcileInput & { readonly nodes: readonly Node[] },
  context: {
    readonly plan: TaskPlan;
    readonly slots: readonly Slot[];
    readonly filled: ReadonlySet<string>;
  },
): void {
  const { plan, slots, filled } = context;
  const adopting = new Set(slots.filter(({ tasks }) => tasks.some(isLostTask)).map(({ key }) => key));
  const empty = eligibleNodes(input.service, input.nodes).filter(
    ({ id }) => !filled.has(id) && !adopting.has(id),
  );
  for (const { id } of empty.slice(0, input.createMax)) {
    const slot = slots.find(({ key }) => key === id);
    const hasToWait = slot !== undefined && stoppingTasks(slot, input.node).length > 0;
    plan.create.push({ slot: 0, nodeId: id, desiredState: hasToWait ? 'ready' : 'running' });
  }
  if (empty.length > input.createMax) {
    plan.hasMore = true;
  }
}

/** Reconciles a global service: one task with the current spec on each eligible node. */
export function reconcileGlobal(input: ReconcileInput & { readonly nodes: readonly Node[] }): TaskPlan {
  const plan = emptyPlan();
  const occupied: SlotResult[] = [];
  const filled = new Set<string>();
  const slots = slotsByNode(input.tasks);
  for (const slot of slots) {
    const result = reconcileSlot(slot, input, plan);
    if (result.isOccupied) {
      occupied.push(result);
      filled.add(slot.key);
    }
  }
  fillNodes(input, { plan, slots, filled });
  for (const { facts } of occupied) {
    startReadyTasks(facts, input, plan);
  }
  if (input.blockedBy === undefined) {
    const facts = occupied.map((result) => result.facts);
    planUpdate(input.service, facts, { nowMs: input.nowMs, plan, createMax: input.createMax });
  }
  return plan;
}
