import { isLostTask, liveSpecs, type Node, type Service, type ServiceSpec } from '@skep/model';

import { fillSlot } from '../slots/plan-slot.ts';
import { allows, isOccupied, revisionForVacancy } from '../slots/seats.ts';
import { servesOnMatchingNode } from '../slots/task-fitness.ts';
import { emptyPlan, type ReconcileInput, type TaskPlan } from '../slots/task-plan.ts';
import { matchesPlacement } from '../tasks/node-fitness.ts';
import { slotsByNode, type Slot } from '../tasks/slot.ts';
import { keepSlots, planSlots } from './rollout.ts';

export type GlobalInput = ReconcileInput & { readonly nodes: readonly Node[] };

const isSchedulable = (node: Node): boolean =>
  node.status.state === 'ready' && node.spec.availability === 'active';

/** Returns the ready, active nodes that match a global service's constraints, sorted by ID. */
export function eligibleNodes(service: Service, nodes: readonly Node[]): Node[] {
  return nodes
    .filter((node) => isSchedulable(node) && matchesPlacement(node, service.spec.task))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** Returns the slots of the nodes that need a task. A node whose lost task can be adopted does not. */
export function vacantNodes(
  input: GlobalInput,
  slots: readonly Slot[],
  isFilled: (slot: Slot) => boolean,
): Slot[] {
  const byNode = new Map(slots.map((slot) => [slot.key, slot]));
  return input.nodes
    .filter(isSchedulable)
    .map(({ id }) => byNode.get(id) ?? { key: id, slot: 0, nodeId: id, tasks: [] })
    .filter(
      (slot) =>
        !isFilled(slot) && !slot.tasks.some(isLostTask) && revisionForVacancy(slot, input) !== undefined,
    )
    .sort((a, b) => (a.key < b.key ? -1 : 1));
}

/** Reconciles a global service: one task with the current spec on each eligible node. */
export function reconcileGlobal(base: GlobalInput): TaskPlan {
  const plan = emptyPlan();
  const { service, nodes, tasks, createMax } = base;
  // Only a task on an excluded node needs this result.
  let isServed: boolean | undefined;
  const runsOnMatchingNode = (): boolean =>
    (isServed ??= tasks.some((task) => servesOnMatchingNode(task, base)));
  const input = { ...base, runsOnMatchingNode };
  const slots = slotsByNode(tasks);
  const occupied = new Set(slots.filter((slot) => isOccupied(slot, input)));
  const vacant = vacantNodes(input, slots, (slot) => occupied.has(slot));
  // A task on a node that the constraints exclude is not replaced. It stays until the rollout has ended.
  const byFate = Map.groupBy(occupied, (slot) => allows(slot, service, input));
  const [updated = [], leaving = []] = [byFate.get(true), byFate.get(false)];
  const specs = liveSpecs(service);
  const hasNode = ({ task }: ServiceSpec): boolean => nodes.some((node) => matchesPlacement(node, task));
  const hasLeavingTasks = leaving.length > 0 || (!hasNode(service.spec) && specs.some(hasNode));
  if (!planSlots(updated, { ...input, hasLeavingTasks, hasVacancies: vacant.length > 0 }, plan)) {
    return plan;
  }
  keepSlots(leaving, input, plan);
  vacant.slice(0, createMax).forEach((slot) => fillSlot(slot, input, plan));
  const losesNode = (node: Node): boolean =>
    !matchesPlacement(node, service.spec.task) && specs.some(({ task }) => matchesPlacement(node, task));
  plan.hasMore = vacant.length > createMax;
  plan.hasLinkedSlots =
    hasLeavingTasks || isServed === false || (service.lastGood !== undefined && nodes.some(losesNode));
  return plan;
}
