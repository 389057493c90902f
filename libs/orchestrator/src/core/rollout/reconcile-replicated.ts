import { isNodeLocal, type Service } from '@skep/model';

import { fillSlot } from '../slots/plan-slot.ts';
import { isOccupied } from '../slots/seats.ts';
import { STOP_MAX, emptyPlan, type ReconcileInput, type TaskPlan } from '../slots/task-plan.ts';
import { serviceClaims } from '../tasks/claims.ts';
import { tasksOverNodeLimit } from '../tasks/node-limit.ts';
import { replicasIn } from '../tasks/replicas.ts';
import { isActive, isRunning, slotsByNumber, type Slot } from '../tasks/slot.ts';
import type { RolloutPlan } from './rollout-progress.ts';
import { planSlots } from './rollout.ts';

/** The slots of a replicated service, by what a pass does with them. */
export interface Replicas {
  readonly input: ReconcileInput;
  readonly staying: readonly Slot[];
  readonly surplus: readonly Slot[];
  readonly vacant: readonly Slot[];
  /** The number of slots to fill. */
  readonly missing: number;
}

/** Reconciles a replicated service: one slot per replica, each with one task of the current spec. */
export function reconcileReplicated(base: ReconcileInput): RolloutPlan {
  const plan = emptyPlan();
  const replicas = replicasOf(base);
  if (planSlots(replicas.staying, { ...replicas.input, hasVacancies: replicas.missing > 0 }, plan)) {
    scale(replicas, plan);
  }
  return plan;
}

export function replicasOf(base: ReconcileInput): Replicas {
  const slots = slotsByNumber(base.tasks);
  const input = { ...base, overNodeLimit: tasksOverNodeLimit(base.service, slots), fitnessCache: new Map() };
  const byUse = Map.groupBy(slots, (slot) => isOccupied(slot, input));
  const count = replicasIn(base.service.spec);
  const occupied = byUse.get(true) ?? [];
  const ranked = occupied.length > count ? byWorth(occupied, base.service) : occupied;
  return {
    input,
    staying: ranked.slice(0, count),
    surplus: ranked.slice(count),
    vacant: byUse.get(false) ?? [],
    missing: Math.max(0, count - occupied.length),
  };
}

/**
 * A scale-down removes slots without a running task first, then those on the nodes with the most replicas, then the highest
 * numbers. A service with local volumes always loses its highest numbers, so that it uses the same volumes after it is removed
 * and recreated.
 */
function byWorth(slots: readonly Slot[], service: Service): readonly Slot[] {
  if (serviceClaims(service).some(isNodeLocal)) {
    return slots;
  }
  const countByNode = new Map<string | undefined, number>();
  return slots
    .map((slot) => {
      const nodeId = slot.tasks.find((task) => isActive(task) && isRunning(task))?.nodeId;
      const place = (countByNode.get(nodeId) ?? 0) + 1;
      countByNode.set(nodeId, place);
      return { slot, isIdle: nodeId === undefined, place };
    })
    .sort((a, b) => Number(a.isIdle) - Number(b.isIdle) || a.place - b.place)
    .map(({ slot }) => slot);
}

/** Removes the surplus slots with their history, and fills the missing ones. */
export function scale(replicas: Replicas, plan: TaskPlan): void {
  const { input, staying, surplus, vacant } = replicas;
  surplus
    .slice(-STOP_MAX)
    .flatMap(({ tasks }) => tasks.filter(({ desiredState }) => desiredState !== 'remove'))
    .forEach(({ id }) => plan.stop.push({ taskId: id, desiredState: 'remove' }));
  plan.hasMore ||= surplus.length > STOP_MAX;
  plan.hasLinkedSlots ||= (input.overNodeLimit?.size ?? 0) > 0;
  const taken = new Set(staying.map(({ slot }) => slot));
  scaleUp(replicas, taken, plan);
  let last = 0;
  while (taken.has(last + 1)) {
    last += 1;
  }
  plan.filledUpToSlot = vacant.some((slot) => isEmptied(slot) && !taken.has(slot.slot)) ? undefined : last;
}

/** Whether a stack stop or a failed release has emptied a slot, without removing it. */
const isEmptied = ({ tasks: [latest] }: Slot): boolean =>
  latest !== undefined && latest.desiredState !== 'remove';

export const emptySlot = (slot: number): Slot => ({ key: String(slot), slot, tasks: [] });

/** Fills the emptied slots first, and then the lowest free numbers. */
function scaleUp({ input, vacant, missing }: Replicas, taken: Set<number>, plan: TaskPlan): void {
  const batchSize = Math.min(missing, input.createMax);
  const emptied = vacant.filter(isEmptied);
  const byNumber = new Map(vacant.map((slot) => [slot.slot, slot]));
  let number = 0;
  const nextFree = (): Slot => {
    do {
      number += 1;
    } while (taken.has(number));
    return byNumber.get(number) ?? emptySlot(number);
  };
  for (let index = 0; index < batchSize; index += 1) {
    const slot = emptied[index] ?? nextFree();
    taken.add(slot.slot);
    fillSlot(slot, input, plan);
  }
  if (batchSize < missing) {
    plan.hasMore = true;
    if (emptied.length <= batchSize) {
      plan.growth = { afterSlot: number, count: missing - batchSize };
    }
  }
}
