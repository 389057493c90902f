import { startAfterOf, type Service } from '@skep/model';

import { isGone, slotsByNumber, stoppingTasks, type SlotFacts } from './slot.ts';
import { progressOf, type SlotProgress } from './slot-progress.ts';
import { keepUpSlot } from './slot-upkeep.ts';
import { startWaiting } from './start-waiting.ts';
import { emptyPlan, wakeAt, type Growth, type PlacesInput, type TaskPlan } from './task-plan.ts';
import { goOn, planUpdate, rolloutOf, type Rollout } from './update-plan.ts';

/**
 * Whether a service, once this plan for all of it is carried out, can be looked after place by place: it has as many as it
 * wants, and what one of them needs does not depend on the others but for a rollout, which has a book of its own.
 */
export function isSettled(service: Service, plan: TaskPlan): boolean {
  const { mode, labels, task } = service.spec;
  const canGrow = plan.growth !== undefined && plan.progress === undefined;
  return (
    mode.type === 'replicated' &&
    (plan.hasMore !== true || canGrow) &&
    plan.updateStatus === undefined &&
    (task.placement?.maxReplicasPerNode ?? 0) === 0 &&
    startAfterOf(labels).length === 0
  );
}

/** How far the rollout of a service is with each of its places, by their numbers. */
export type RolloutBook = Map<number, SlotProgress>;

export interface PlacesPlan {
  readonly plan: TaskPlan;
  /** When to look again at each place that was looked at, although nothing happens to it. */
  readonly wakes: ReadonlyMap<number, number | undefined>;
}

/**
 * What some places of a service need that was {@link isSettled} when nothing but its tasks and nodes has changed since. A
 * rollout that is under way goes on by its book, which is brought up to date with these places. Undefined: the whole
 * service has to be looked at.
 */
export function reconcilePlaces(
  input: PlacesInput,
  slots: Iterable<number>,
  book?: RolloutBook,
): PlacesPlan | undefined {
  const { service, nowMs } = input;
  const plan = emptyPlan();
  const rollout = rolloutOf(service, { nowMs, plan, createMax: input.createMax });
  const wakes = new Map<number, number | undefined>();
  for (const number of slots) {
    plan.wakeAtMs = undefined;
    const facts = lookAt(number, input, plan);
    if (facts === 'unclear') {
      return undefined;
    }
    if (facts === 'gone') {
      book?.delete(number);
    } else if (book !== undefined) {
      book.set(number, progressOf(facts, rollout));
    } else if (!planWithoutRollout(facts, rollout)) {
      return undefined;
    }
    wakes.set(number, plan.wakeAtMs);
  }
  if (book !== undefined) {
    goOn([...book.values()], rollout);
  }
  return { plan, wakes };
}

function lookAt(number: number, input: PlacesInput, plan: TaskPlan): SlotFacts | 'gone' | 'unclear' {
  const { service, nowMs } = input;
  const tasks = input.tasksOf(number).filter((task) => !isGone(task));
  // A place that was taken away stays empty.
  if (tasks.every(({ desiredState }) => desiredState === 'remove')) {
    return 'gone';
  }
  const [slot] = slotsByNumber(tasks);
  if (slot === undefined || service.pendingDelete === true) {
    return 'unclear';
  }
  const { facts, isOccupied } = keepUpSlot(slot, { ...input, tasks }, plan);
  if (!isOccupied) {
    return 'unclear';
  }
  startWaiting(facts, { service, nowMs, plan });
  return facts;
}

/** Ends what a paused rollout has replaced. False when a rollout has to begin. */
function planWithoutRollout(facts: SlotFacts, rollout: Rollout): boolean {
  const { service, plan } = rollout;
  planUpdate(service, [facts], rollout);
  if (plan.rolloutWakeAtMs !== undefined) {
    wakeAt(plan, plan.rolloutWakeAtMs);
    plan.rolloutWakeAtMs = undefined;
  }
  return plan.updateStatus === undefined;
}

/**
 * The next new places of a service that {@link isSettled} but for its growth: looking at all that are there for each few
 * that are made would cost more and more.
 */
export function growService(input: PlacesInput, { afterSlot, count }: Growth): TaskPlan {
  const plan = emptyPlan();
  const room = Math.min(count, input.createMax);
  let slot = afterSlot;
  while (plan.create.length < room) {
    slot += 1;
    const tasks = input.tasksOf(slot).filter((task) => !isGone(task));
    const [there] = slotsByNumber(tasks);
    const isTaken = there !== undefined && keepUpSlot(there, { ...input, tasks }, emptyPlan()).isOccupied;
    if (!isTaken) {
      const hasToWait = there !== undefined && stoppingTasks(there, input.node).length > 0;
      plan.create.push({ slot, desiredState: hasToWait ? 'ready' : 'running' });
    }
  }
  if (room < count) {
    plan.growth = { afterSlot: slot, count: count - room };
  }
  return plan;
}
