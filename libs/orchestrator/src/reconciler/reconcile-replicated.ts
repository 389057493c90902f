import { isNodeLocal, type Service, type Task } from '@skep/model';

import { tasksOverNodeLimit } from '../tasks/node-limit.ts';
import { isRunning, slotsByNumber, stoppingTasks, type Slot, type SlotFacts } from '../tasks/slot.ts';
import { serviceClaims } from '../volumes/claims.ts';
import { reconcileSlot, type SlotResult } from './reconcile-slot.ts';
import { rolloutOf } from './rollout.ts';
import { fillsWithLastGood } from './slot-revisions.ts';
import { startReadyTasks } from './start-ready.ts';
import { STOP_MAX, emptyPlan, type ReconcileInput, type TaskPlan } from './task-plan.ts';
import { planUpdate } from './update-plan.ts';

/** Reconciles a replicated service: one slot per replica, each with one task of the current spec. */
export function reconcileReplicated(input: ReconcileInput): TaskPlan {
  const plan = emptyPlan();
  planUpdate(reconcileReplicas(input, plan), rolloutOf(input, plan));
  return plan;
}

/** Fills, repairs and removes slots, but replaces no outdated task. Returns the slots that stay. */
export function reconcileReplicas(base: ReconcileInput, plan: TaskPlan): SlotFacts[] {
  const slots = slotsByNumber(base.tasks);
  const overNodeLimit = tasksOverNodeLimit(base.service, slots);
  const input: ReconcileInput = { ...base, overNodeLimit, fitnessCache: new Map() };
  if (overNodeLimit.size > 0) {
    plan.hasLinkedSlots = true;
  }
  const occupied: SlotResult[] = [];
  const vacant: Slot[] = [];
  for (const slot of slots) {
    const upkeep = reconcileSlot(slot, input, plan);
    if (upkeep.isOccupied) {
      occupied.push(upkeep);
    } else {
      vacant.push(slot);
    }
  }
  const replicas = replicasOf(input.service);
  const staying = occupied.length > replicas ? scaleDown(input.service, occupied, plan) : occupied;
  if (staying.length < replicas) {
    scaleUp({ input, plan, staying, vacant, count: replicas - staying.length });
  }
  const facts = staying.map((upkeep) => upkeep.facts);
  plan.filledUpToSlot = lastFilledSlot([...facts.map(({ slot }) => slot), ...plan.create], vacant);
  for (const slot of facts) {
    startReadyTasks(slot, input, plan);
  }
  return facts;
}

function lastFilledSlot(
  filled: readonly { readonly slot: number }[],
  vacant: readonly Slot[],
): number | undefined {
  const taken = new Set(filled.map(({ slot }) => slot));
  let last = 0;
  while (taken.has(last + 1)) {
    last += 1;
  }
  return vacant.some((slot) => isEmptied(slot) && !taken.has(slot.slot)) ? undefined : last;
}

function replicasOf(service: Service): number {
  return service.spec.mode.type === 'replicated' ? service.spec.mode.replicas : 0;
}

interface ScaleUp {
  readonly input: ReconcileInput;
  readonly plan: TaskPlan;
  readonly staying: readonly SlotResult[];
  readonly vacant: readonly Slot[];
  readonly count: number;
}

/**
 * Plans tasks in the slots that a stack stop or a failed release has emptied, then in the lowest free ones. A new task waits if an old one is
 * still stopping in its slot.
 */
function scaleUp({ input, plan, staying, vacant, count }: ScaleUp): void {
  const taken = new Set(staying.map(({ facts }) => facts.slot.slot));
  const stopping = new Set(vacant.filter((slot) => isShuttingDown(slot, input)).map(({ slot }) => slot));
  const revision = fillsWithLastGood(input) ? { isLastGood: true } : {};
  const batchSize = Math.min(count, input.createMax);
  const emptied = vacant.filter(isEmptied);
  for (const { slot } of emptied.slice(0, batchSize)) {
    taken.add(slot);
    plan.create.push({ ...revision, slot, desiredState: stopping.has(slot) ? 'ready' : 'running' });
  }
  let slot = 0;
  for (let created = emptied.length; created < batchSize; created += 1) {
    do {
      slot += 1;
    } while (taken.has(slot));
    taken.add(slot);
    plan.create.push({ ...revision, slot, desiredState: stopping.has(slot) ? 'ready' : 'running' });
  }
  if (batchSize < count) {
    plan.hasMore = true;
    if (emptied.length <= batchSize && revision.isLastGood !== true) {
      plan.growth = { afterSlot: slot, count: count - batchSize };
    }
  }
}

/** Whether a task was shut down without its slot being removed. */
const isShutDown = (task: Task): boolean => task.desiredState === 'shutdown';

const isEmptied = ({ tasks: [latest] }: Slot): boolean => latest !== undefined && isShutDown(latest);

/** Whether a new task in a vacant slot has to wait for an old one. */
export const isShuttingDown = (slot: Slot, { node }: Pick<ReconcileInput, 'node'>): boolean =>
  stoppingTasks(slot, node).some(isShutDown);

/**
 * Removes slots without a running task first, then those on the nodes with the most replicas, then the highest numbers.
 * A service with local volumes always loses its highest numbers, so that it uses the same volumes after it is removed
 * and recreated.
 */
function scaleDown(service: Service, slots: readonly SlotResult[], plan: TaskPlan): SlotResult[] {
  const replicas = replicasOf(service);
  const hasData = serviceClaims(service).some(isNodeLocal);
  const countByNode = new Map<string, number>();
  const ranked = [...slots]
    .sort((a, b) => a.facts.slot.slot - b.facts.slot.slot)
    .map((upkeep) => {
      const running = [...upkeep.facts.current, ...upkeep.facts.outdated].find(isRunning);
      const nodeId = running?.nodeId ?? '';
      const rankOnNode = (countByNode.get(nodeId) ?? 0) + 1;
      countByNode.set(nodeId, rankOnNode);
      return { upkeep, isRunning: running !== undefined, place: rankOnNode };
    })
    .sort(
      (a, b) =>
        (hasData ? 0 : Number(b.isRunning) - Number(a.isRunning) || a.place - b.place) ||
        a.upkeep.facts.slot.slot - b.upkeep.facts.slot.slot,
    );
  const surplus = new Set(ranked.slice(replicas).map(({ upkeep }) => upkeep.facts.slot));
  const created = new Set(
    slots.filter(({ facts }) => surplus.has(facts.slot)).flatMap((upkeep) => upkeep.created),
  );
  plan.create.splice(0, plan.create.length, ...plan.create.filter((task) => !created.has(task)));
  const leaving = [...surplus].slice(-STOP_MAX);
  removeSlots(leaving, plan);
  if (leaving.length < surplus.size) {
    plan.hasMore = true;
  }
  return ranked.slice(0, replicas).map(({ upkeep }) => upkeep);
}

/** Marks all tasks of the slots for removal, including their history. */
function removeSlots(slots: readonly Slot[], plan: TaskPlan): void {
  const tasks = slots.flatMap((slot) => slot.tasks);
  const ids = new Set(tasks.map(({ id }) => id));
  plan.stop.splice(0, plan.stop.length, ...plan.stop.filter(({ taskId }) => !ids.has(taskId)));
  for (const { id, desiredState } of tasks) {
    if (desiredState !== 'remove') {
      plan.stop.push({ taskId: id, desiredState: 'remove' });
    }
  }
}
