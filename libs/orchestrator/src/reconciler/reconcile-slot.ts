import { hasLeaseExpired, serviceOfTask, type Task } from '@skep/model';

import { isOnFullDisk } from '../nodes/disk-pressure.ts';
import { hasReleaseFailed } from '../tasks/good-revision.ts';
import { decideRestart, isReplaceable, wasInterrupted } from '../tasks/restart-policy.ts';
import {
  isAlive,
  isAvailable,
  isNodeReachable,
  isRetired,
  isRunning,
  isActive,
  stoppingTasks,
  type Slot,
  type SlotFacts,
} from '../tasks/slot.ts';
import { handoverOf, movingTask, type Handover } from './drain-handover.ts';
import { keptTasks, nextTasks, wouldStartAlongside, type Pair } from './slot-revisions.ts';
import { positionOf, replaceEvicted, replaceTerminated } from './successor.ts';
import { evictionCauseOf, isExcluded, isLastGoodTask, isUpToDate } from './task-fitness.ts';
import { wakeAt, type NewTask, type ReconcileInput, type TaskPlan } from './task-plan.ts';

export interface SlotResult {
  readonly facts: SlotFacts;
  /** The tasks that this plan creates in the slot. */
  readonly created: readonly NewTask[];
  /** The slot has or will get a task, or is permanently finished. */
  readonly isOccupied: boolean;
}

/** Reconciles one slot: shuts down terminated or evicted tasks, and replaces them according to the restart policy. */
export function reconcileSlot(slot: Slot, input: ReconcileInput, plan: TaskPlan): SlotResult {
  if (isSteady(slot, input)) {
    return steadyResult(slot);
  }
  const moving = movingTask(slot, input);
  // An excluded task can wait for the end of its move. A second decision could stop the other task at the same time.
  if (moving !== undefined && (evictionCauseOf(moving, input) === undefined || isExcluded(moving, input))) {
    const result = steadyResult(slot);
    return { ...result, facts: { ...result.facts, current: [moving] } };
  }
  const handover = handoverOf(slot, input, plan);
  const result =
    handover === undefined ? reconcileTasks(slot, input, plan) : handOver(slot, handover, input, plan);
  plan.create.push(...result.created);
  return result;
}

/**
 * Prepares the replacement of a task that must leave its node. That task keeps running, and rollouts do not count it. If
 * the two must not overlap, the other tasks of the slot wait for it as for one that is stopping.
 */
function handOver(slot: Slot, handover: Handover, input: ReconcileInput, plan: TaskPlan): SlotResult {
  const { serving, needsReplacement, isLastGood, mayOverlap } = handover;
  const withdrawn = slot.tasks.filter(
    (task) => !mayOverlap && wouldStartAlongside(task, serviceOfTask(input.service, task)),
  );
  withdrawn.forEach(({ id }) => plan.stop.push({ taskId: id, desiredState: 'shutdown' }));
  const others = {
    ...slot,
    tasks: slot.tasks.filter((task) => task !== serving && !withdrawn.includes(task)),
  };
  const { facts, created: retries } = reconcileTasks(others, input, plan);
  const stopping = mayOverlap ? facts.stopping : [...facts.stopping, serving];
  const first: NewTask = { ...positionOf(slot), desiredState: 'running', isLastGood };
  const isFirst = needsReplacement && !retries.some((task) => (task.isLastGood === true) === isLastGood);
  const created = [...retries, ...(isFirst ? [first] : [])].map((task) => ({
    ...afterStopping(task, stopping),
    generation: (serving.generation ?? 0) + 1,
  }));
  return {
    facts: { ...facts, slot, stopping, ...creationFacts(created), isFinished: false },
    created,
    isOccupied: true,
  };
}

function creationFacts(created: readonly NewTask[]): Pick<SlotFacts, 'hasSuccessor' | 'isFallingBack'> {
  return {
    hasSuccessor: created.some(({ isLastGood }) => isLastGood !== true),
    isFallingBack: created.some(({ isLastGood }) => isLastGood === true),
  };
}

/** Plans the stops of a slot. The caller adds the new tasks to the plan. */
function reconcileTasks(slot: Slot, input: ReconcileInput, plan: TaskPlan): SlotResult {
  const { active, successors } = retireTasks(slot, input, plan);
  const pair = keptTasks(active, input);
  const { current, outdated } = pair;
  const kept = [current, outdated].filter((task) => task !== undefined);
  for (const task of active.filter((each) => !kept.includes(each))) {
    plan.stop.push({
      taskId: task.id,
      desiredState: 'shutdown',
      isReplaced: isRunning(task) && !isUpToDate(task, input),
    });
  }
  const stopping = [...stoppingTasks(slot, input.node), ...leavingTasks(slot, kept, input)];
  // A task that was withdrawn before it ran leaves its slot to another one.
  const refill: NewTask | undefined =
    kept.length === 0 && active.length > 0 ? { ...positionOf(slot), desiredState: 'running' } : undefined;
  const created = nextTasks(pair, { ...successors, outdated: successors.outdated ?? refill }, input).map(
    (task) => afterStopping(task, stopping),
  );
  const isEmpty = kept.length + created.length === 0;
  const facts = {
    slot,
    current: kept.filter((task) => task === current),
    outdated: kept.filter((task) => task === outdated),
    stopping,
    ...creationFacts(created),
    isFinished: isEmpty && isSlotFinished(slot, input),
    isUnconfirmed: current?.nodeId !== undefined && !isNodeReachable(input.node(current.nodeId)),
    isOnFullDisk: outdated !== undefined && isOnFullDisk(outdated, input.node),
  };
  return { facts, created, isOccupied: !isEmpty || facts.isFinished };
}

/** Shuts down the terminated and evicted tasks of a slot. Returns the remaining tasks, and the possible successors. */
function retireTasks(
  slot: Slot,
  input: ReconcileInput,
  plan: TaskPlan,
): { readonly active: readonly Task[]; readonly successors: Pair<NewTask> } {
  const active: Task[] = [];
  const successors: Record<keyof Pair<NewTask>, NewTask | undefined> = {
    current: undefined,
    outdated: undefined,
  };
  for (const task of slot.tasks.filter(isActive)) {
    const unfit = isAlive(task) ? evictionCauseOf(task, input) : undefined;
    if (isAlive(task) ? unfit === undefined : isInRestartDelay(task, input, plan)) {
      active.push(task);
      continue;
    }
    const successor =
      unfit === undefined
        ? replaceTerminated(slot, task, input, plan)
        : replaceEvicted(slot, task, { input, plan, unfit });
    const isOld = isLastGoodTask(input.service, task) || !isUpToDate(task, input);
    successors[isOld ? 'outdated' : 'current'] ??= successor;
  }
  return { active, successors };
}

/** Fast path: the slot has one live task of the current version, plus history. This holds for most slots. */
function isSteady({ tasks }: Slot, input: ReconcileInput): boolean {
  const [task] = tasks;
  return (
    task !== undefined &&
    task.desiredState === 'running' &&
    task.specVersion === input.service.specVersion &&
    (isAvailable(task) || (isAlive(task) && !hasReleaseFailed(input.service))) &&
    tasks.every((other) => other === task || isRetired(other)) &&
    evictionCauseOf(task, input) === undefined
  );
}

const NONE: readonly never[] = [];

function steadyResult(slot: Slot): SlotResult {
  const current = slot.tasks.length === 1 ? slot.tasks : slot.tasks.slice(0, 1);
  const facts = { slot, current, outdated: NONE, stopping: NONE };
  return {
    facts: { ...facts, hasSuccessor: false, isFinished: false },
    created: NONE,
    isOccupied: true,
  };
}

/**
 * Whether a task's restart delay is still pending. A task can fail during the delay, for example on a missing image.
 * Its replacement must wait for the remainder, or the delay would have no effect.
 */
function isInRestartDelay({ startAfterMs }: Task, { nowMs }: ReconcileInput, plan: TaskPlan): boolean {
  if (startAfterMs === undefined || startAfterMs <= nowMs) {
    return false;
  }
  wakeAt(plan, startAfterMs);
  return true;
}

/** Returns the tasks that this plan stops on reachable nodes. */
function leavingTasks({ tasks }: Slot, kept: readonly Task[], { node }: ReconcileInput): readonly Task[] {
  return tasks.filter(
    (task) =>
      isActive(task) &&
      isAlive(task) &&
      !kept.includes(task) &&
      task.nodeId !== undefined &&
      isNodeReachable(node(task.nodeId)),
  );
}

/** Holds a new task in `ready` while an older task of the slot is stopping. */
function afterStopping(created: NewTask, stopping: readonly Task[]): NewTask {
  return created.desiredState === 'running' && stopping.length > 0
    ? { ...created, desiredState: 'ready' }
    : created;
}

/** Whether the last task has stopped and the restart policy does not replace it. */
function isSlotFinished(slot: Slot, input: ReconcileInput): boolean {
  const { service } = input;
  const tasks = slot.tasks.filter(({ desiredState }) => desiredState !== 'remove');
  // A task of the last good revision can outlive its failed replacement.
  const hasOutlived = (task: Task): boolean =>
    isLastGoodTask(service, task) && (task.endedAtMs ?? 0) > (tasks[0]?.endedAtMs ?? Infinity);
  const latest = tasks.find(hasOutlived) ?? tasks[0];
  if (latest === undefined || wasInterrupted(service, latest)) {
    return false;
  }
  // The restart policy of a failed release does not keep the last good revision out of its slot.
  if (hasReleaseFailed(service) && !isLastGoodTask(service, latest)) {
    return false;
  }
  if (isAlive(latest) || hasLeaseExpired(latest)) {
    return !isReplaceable(serviceOfTask(service, latest));
  }
  return decideRestart(serviceOfTask(service, latest), latest, input).action !== 'restart';
}

/** How long a replacement waits for its predecessor to stop, in addition to the stop grace period. */
export const STOP_WAIT_EXTRA_MS = 60_000;
