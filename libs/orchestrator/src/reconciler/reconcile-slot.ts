import { defined, formatDurationMs } from '@skep/kernel';
import {
  CRASH_LOOP_COUNT_MIN,
  constraintsOf,
  type CrashLoop,
  type Service,
  type Task,
  type TaskReason,
} from '@skep/model';

import { isOnFullDisk, releasedTask } from '../nodes/disk-pressure.ts';
import { unfitCauseOf, unfitReason, type UnfitCause } from '../nodes/node-fitness.ts';
import { decideRestart, isReplaceable, wasInterrupted } from '../tasks/restart-policy.ts';
import {
  byNewest,
  isAlive,
  isNodeReachable,
  isRetired,
  isRunning,
  isActive,
  slotFacts,
  slotName,
  stoppingTasks,
  type Slot,
  type SlotFacts,
} from '../tasks/slot.ts';
import { isTaskCurrent } from '../tasks/spec-change.ts';
import { handoverTask, movingTask } from './drain-handover.ts';
import { rolloutPolicy } from './rollout-policy.ts';
import { wakeAt, type NewTask, type PlannedEvent, type ReconcileInput, type TaskPlan } from './task-plan.ts';

export interface SlotResult {
  readonly facts: SlotFacts;
  /** The task that this plan creates in the slot. */
  readonly created: NewTask | undefined;
  /** The slot has or will get a task, or is permanently finished. */
  readonly isOccupied: boolean;
}

/** Reconciles one slot: shuts down terminated or evicted tasks, and replaces them according to the restart policy. */
export function reconcileSlot(slot: Slot, input: ReconcileInput, plan: TaskPlan): SlotResult {
  if (isSteady(slot, input)) {
    return steadyResult(slot);
  }
  const moving = movingTask(slot, input);
  if (moving !== undefined && evictionCauseOf(moving, input) === undefined) {
    const result = steadyResult(slot);
    return { ...result, facts: { ...result.facts, current: [moving] } };
  }
  const serving = handoverTask(slot, input, plan);
  return serving === undefined ? reconcileTasks(slot, input, plan) : handOver(slot, serving, input, plan);
}

/** Starts the replacement of a task on a drained node. That task keeps running, and rollouts do not count it. */
function handOver(slot: Slot, serving: Task, input: ReconcileInput, plan: TaskPlan): SlotResult {
  const others = { ...slot, tasks: slot.tasks.filter((task) => task !== serving) };
  const scratchPlan = { ...plan, create: [] };
  const { facts, created: retry } = reconcileTasks(others, input, scratchPlan);
  plan.wakeAtMs = scratchPlan.wakeAtMs;
  const next = others.tasks.some(isActive)
    ? retry
    : afterStopping({ ...positionOf(slot), desiredState: 'running' }, facts.stopping);
  const created = next === undefined ? undefined : { ...next, generation: (serving.generation ?? 0) + 1 };
  if (created !== undefined) {
    plan.create.push(created);
  }
  return {
    facts: { ...facts, slot, hasSuccessor: created !== undefined, isFinished: false },
    created,
    isOccupied: true,
  };
}

function reconcileTasks(slot: Slot, input: ReconcileInput, plan: TaskPlan): SlotResult {
  const { service } = input;
  const active: Task[] = [];
  const successors: { readonly task: NewTask; readonly isOfCurrent: boolean }[] = [];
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
    if (successor !== undefined) {
      successors.push({ task: successor, isOfCurrent: isTaskCurrent(service, task) });
    }
  }
  const kept = withoutReleased(withoutSurplus(active, service), input);
  const surplus = active.filter((task) => !kept.includes(task));
  surplus.forEach(({ id }) => plan.stop.push({ taskId: id, desiredState: 'shutdown' }));
  const stopping = [...stoppingTasks(slot, input.node), ...leavingTasks(slot, kept, input)];
  // While an old task is still active, only a new task is replaced, and only with start-first.
  const mayOverlap = rolloutPolicy(service).order === 'start-first';
  const isReplaced = kept.some((task) => isTaskCurrent(service, task));
  const successor = isReplaced
    ? undefined
    : successors.find(({ isOfCurrent }) => kept.length === 0 || (isOfCurrent && mayOverlap))?.task;
  const created = successor === undefined ? undefined : afterStopping(successor, stopping);
  if (created !== undefined) {
    plan.create.push(created);
  }
  const isFinished = kept.length === 0 && created === undefined && isSlotFinished(slot, input);
  const facts = slotFacts(slot, {
    service,
    desired: kept,
    stopping,
    isFinished,
    hasSuccessor: created !== undefined,
  });
  return {
    facts: withDiskPressure(facts, input),
    created,
    isOccupied: kept.length > 0 || created !== undefined || isFinished,
  };
}

function withDiskPressure(facts: SlotFacts, { node }: ReconcileInput): SlotFacts {
  return facts.outdated.some((task) => isOnFullDisk(task, node)) ? { ...facts, isOnFullDisk: true } : facts;
}

function withoutReleased(active: readonly Task[], { service, node }: ReconcileInput): readonly Task[] {
  const released =
    rolloutPolicy(service).order === 'start-first'
      ? undefined
      : releasedTask(active, { isCurrent: (task) => isTaskCurrent(service, task), node });
  return released === undefined ? active : active.filter((task) => task !== released);
}

/** Fast path: the slot has one live task of the current version, plus history. This holds for most slots. */
function isSteady({ tasks }: Slot, input: ReconcileInput): boolean {
  const [task] = tasks;
  return (
    task !== undefined &&
    task.desiredState === 'running' &&
    task.specVersion === input.service.specVersion &&
    isAlive(task) &&
    tasks.every((other) => other === task || isRetired(other)) &&
    evictionCauseOf(task, input) === undefined
  );
}

const NONE: readonly Task[] = [];

function steadyResult(slot: Slot): SlotResult {
  const current = slot.tasks.length === 1 ? slot.tasks : slot.tasks.slice(0, 1);
  const facts = { slot, current, outdated: NONE, stopping: NONE };
  return {
    facts: { ...facts, hasSuccessor: false, isFinished: false },
    created: undefined,
    isOccupied: true,
  };
}

/** Keeps at most one current and one outdated task per slot. Prefers running tasks, then older ones. */
function withoutSurplus(active: readonly Task[], service: Service): readonly Task[] {
  if (active.length < 2) {
    return active;
  }
  const ranked = [...active].sort((a, b) => Number(isRunning(b)) - Number(isRunning(a)) || byNewest(b, a));
  const current = ranked.find((task) => isTaskCurrent(service, task));
  const outdated = ranked.find((task) => !isTaskCurrent(service, task));
  return [current, outdated].filter((task) => task !== undefined);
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

/** Why a task is evicted: a cause on its node, or a reason that concerns a volume. */
type Eviction = UnfitCause | TaskReason;

function evictionCauseOf(task: Task, input: ReconcileInput): Eviction | undefined {
  if (task.nodeId === undefined) {
    return undefined;
  }
  // A disconnected node cannot report a start, so such a task would never get traffic.
  if (!isRunning(task) && input.node(task.nodeId)?.status.state === 'disconnected') {
    return 'down';
  }
  const isCrowded = input.overNodeLimit?.has(task.id) === true;
  return cachedUnfitCause(task.nodeId, input) ?? (isCrowded ? 'crowded' : input.eviction?.(task));
}

/** Caches the result per node, because many tasks share a node. */
function cachedUnfitCause(
  nodeId: string,
  { service, node, fitnessCache }: ReconcileInput,
): UnfitCause | undefined {
  const cached = fitnessCache?.get(nodeId);
  if (cached !== undefined) {
    return cached === 'fit' ? undefined : cached;
  }
  const unfit = unfitCauseOf(node(nodeId), constraintsOf(service.spec.task.placement));
  fitnessCache?.set(nodeId, unfit ?? 'fit');
  return unfit;
}

function positionOf(slot: Slot): Pick<NewTask, 'slot' | 'nodeId'> {
  return slot.nodeId === undefined ? { slot: slot.slot } : { slot: 0, nodeId: slot.nodeId };
}

function replaceTerminated(
  slot: Slot,
  task: Task,
  input: ReconcileInput,
  plan: TaskPlan,
): NewTask | undefined {
  const { service, nowMs } = input;
  const decision = decideRestart(service, task, nowMs);
  recordFailure(task, plan);
  if (decision.action === 'give-up') {
    const reason = { code: 'run.maxattempts', params: { n: String(decision.attempts) } };
    plan.stop.push({ taskId: task.id, desiredState: 'shutdown', reason });
    plan.events.push({
      action: 'task.gave-up',
      severity: 'error',
      taskId: task.id,
      message: `${service.spec.name}: stopped restarting after ${String(decision.attempts)} attempts`,
      attributes: { n: String(decision.attempts) },
    });
    return undefined;
  }
  plan.stop.push({ taskId: task.id, desiredState: 'shutdown' });
  if (decision.action === 'leave') {
    return undefined;
  }
  if (decision.loop.count === CRASH_LOOP_COUNT_MIN) {
    plan.events.push(loopEvent(task, decision.loop));
  }
  return {
    ...positionOf(slot),
    restarts: decision.restarts,
    loop: decision.loop,
    ...(decision.reason === undefined ? {} : { reason: decision.reason }),
    ...(decision.delayMs > 0
      ? { desiredState: 'ready', startAfterMs: nowMs + decision.delayMs }
      : { desiredState: 'running' }),
  };
}

/** Recorded once per crash loop, even if every exit code is 0, which no other event reports. */
function loopEvent(task: Task, { count, sinceMs, lastMs, exitCode }: CrashLoop): PlannedEvent {
  const code = exitCode === undefined ? '' : ` (last exit code ${String(exitCode)})`;
  const within = formatDurationMs(lastMs - sinceMs);
  const isRejected = task.status.state === 'rejected';
  const times = `${String(count)} times in ${within}`;
  const outcome = isRejected ? `failed to start ${times}; retrying` : `exited ${times}${code}; restarting`;
  return {
    action: 'task.looping',
    severity: 'error',
    taskId: task.id,
    message: `${slotName(task)}: ${outcome}`,
    attributes: {
      service: task.serviceName,
      slot: String(task.slot),
      count: String(count),
      within,
      ...(isRejected ? { rejected: 'true' } : {}),
    },
  };
}

function recordFailure(task: Task, plan: TaskPlan): void {
  if (task.status.state === 'failed' || task.status.state === 'rejected') {
    plan.events.push({
      action: `task.${task.status.state}`,
      severity: 'warning',
      taskId: task.id,
      message: `${slotName(task)}: ${task.status.err ?? task.status.message}`,
      attributes: {
        service: task.serviceName,
        slot: String(task.slot),
        ...(task.nodeId === undefined ? {} : { node: task.nodeId }),
        ...reasonAttributes(task.status.reason),
      },
    });
  }
}

/** Flattens a reason into event attributes, so that clients can localize the event. */
function reasonAttributes(reason: TaskReason | undefined): Record<string, string> {
  const params = Object.entries(reason?.params ?? {}).map(
    ([name, value]) => [`reason.${name}`, value] as const,
  );
  return reason === undefined ? {} : { reason: reason.code, ...Object.fromEntries(params) };
}

/** Replaces an evicted task. The replacement has no restart delay and does not count as a restart. */
function replaceEvicted(
  slot: Slot,
  task: Task,
  context: { readonly input: ReconcileInput; readonly plan: TaskPlan; readonly unfit: Eviction },
): NewTask | undefined {
  const { input, plan, unfit } = context;
  const node = task.nodeId === undefined ? undefined : input.node(task.nodeId);
  const isReachable = unfit !== 'gone' && unfit !== 'down';
  const isForVolume = typeof unfit !== 'string';
  const reason = isForVolume ? unfit : unfitReason(unfit, node, input.service);
  const isLost = unfit === 'down' && input.canKeepLost?.() === true;
  plan.stop.push({ taskId: task.id, desiredState: 'shutdown', reason, ...(isLost ? { isLost } : {}) });
  // A task of a global service is not rescheduled on another node.
  if (!isForVolume && (slot.nodeId !== undefined || !isReplaceable(input.service))) {
    return undefined;
  }
  return defined({
    ...positionOf(slot),
    desiredState: isReachable ? 'ready' : 'running',
    restarts: task.restarts,
    loop: task.loop,
  });
}

/** Whether the newest task has stopped and the restart policy does not replace it. */
function isSlotFinished(slot: Slot, { service, nowMs }: ReconcileInput): boolean {
  const latest = slot.tasks.find(({ desiredState }) => desiredState !== 'remove');
  if (latest === undefined || wasInterrupted(service, latest)) {
    return false;
  }
  if (isAlive(latest)) {
    return !isReplaceable(service);
  }
  return decideRestart(service, latest, nowMs).action !== 'restart';
}

/** How long a replacement waits for its predecessor to stop, in addition to the stop grace period. */
export const STOP_WAIT_EXTRA_MS = 60_000;
