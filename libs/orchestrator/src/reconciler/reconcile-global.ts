import { isLostTask, type Node, type Service } from '@skep/model';

import { matchesPlacement } from '../nodes/node-fitness.ts';
import { fallbackOf, hasReleaseFailed } from '../tasks/good-revision.ts';
import { slotsByNode, stoppingTasks, type Slot } from '../tasks/slot.ts';
import { reconcileSlot, type SlotResult } from './reconcile-slot.ts';
import { rolloutOf } from './rollout.ts';
import { fillsWithLastGood } from './slot-revisions.ts';
import { startReadyTasks } from './start-ready.ts';
import { servesOnMatchingNode } from './task-fitness.ts';
import { emptyPlan, type ReconcileInput, type TaskPlan } from './task-plan.ts';
import { planUpdate } from './update-plan.ts';

/** Returns the ready, active nodes that match a global service's constraints, sorted by ID. */
export function eligibleNodes(service: Service, nodes: readonly Node[]): Node[] {
  return nodes
    .filter(
      (node) =>
        node.status.state === 'ready' &&
        node.spec.availability === 'active' &&
        matchesPlacement(node, service.spec.task),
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
  const { service, nodes } = input;
  const fallback = fillsWithLastGood(input) ? fallbackOf(service) : undefined;
  const forLastGood = new Set(fallback === undefined ? [] : eligibleNodes(fallback, nodes));
  const forCurrent = hasReleaseFailed(service) ? [] : eligibleNodes(service, nodes);
  const empty = [...new Set([...forLastGood, ...forCurrent])].filter(
    ({ id }) => !filled.has(id) && !adopting.has(id),
  );
  const slotsByKey = new Map(slots.map((slot) => [slot.key, slot]));
  for (const node of empty.slice(0, input.createMax)) {
    const { id } = node;
    const slot = slotsByKey.get(id);
    const hasToWait = slot !== undefined && stoppingTasks(slot, input.node).length > 0;
    plan.create.push({
      slot: 0,
      nodeId: id,
      desiredState: hasToWait ? 'ready' : 'running',
      isLastGood: forLastGood.has(node),
    });
  }
  if (empty.length > input.createMax) {
    plan.hasMore = true;
  }
}

/** A task on a node that the new constraints exclude is not replaced. It stays until the new revision has proved itself. */
export function canBeUpdated(
  slot: Slot,
  { service, node }: Pick<ReconcileInput, 'service' | 'node'>,
): boolean {
  const host = service.lastGood && node(slot.key);
  return host === undefined || matchesPlacement(host, service.spec.task);
}

/** Reconciles a global service: one task with the current spec on each eligible node. */
export function reconcileGlobal(base: ReconcileInput & { readonly nodes: readonly Node[] }): TaskPlan {
  const plan = emptyPlan();
  // Only a task on an excluded node needs this result.
  let isServed: boolean | undefined;
  const runsOnMatchingNode = (): boolean =>
    (isServed ??= base.tasks.some((task) => servesOnMatchingNode(task, base)));
  const input = { ...base, runsOnMatchingNode };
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
  const facts = occupied.map((result) => result.facts).filter(({ slot }) => canBeUpdated(slot, input));
  const hasNode = ({ spec }: Pick<Service, 'spec'>): boolean =>
    input.nodes.some((node) => matchesPlacement(node, spec.task));
  const { lastGood } = input.service;
  const hasLeavingTasks =
    facts.length < occupied.length ||
    (lastGood !== undefined && hasNode(lastGood) && !hasNode(input.service));
  const losesNode = (node: Node): boolean =>
    lastGood !== undefined &&
    matchesPlacement(node, lastGood.spec.task) &&
    !matchesPlacement(node, input.service.spec.task);
  if (hasLeavingTasks || isServed === false || input.nodes.some(losesNode)) {
    plan.hasLinkedSlots = true;
  }
  planUpdate(facts, { ...rolloutOf(input, plan), hasLeavingTasks });
  return plan;
}
