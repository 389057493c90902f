import { completionsOf } from '@skep/model/job-completions';
import { runsInProgress } from '@skep/model/schedule-labels';
import { isRunSkipped, isSuspended, isJobMode } from '@skep/model/service-revisions';

import { activeStageOf, liveReplicasOf, liveTasksOf } from '@skep/model/staged-update';
import { stackOf, type NodeFacts, type NodeLookup, type ServiceFacts, type TaskFacts } from './facts.ts';
import { isWaitingForDownNode, isWaitingForPredecessor } from './failover.ts';
import { preStartState } from './pre-start.ts';
import { hasNoReadyTask, unreadyTaskOf } from './readiness.ts';
import {
  failedRolloutTask,
  isAboutRollout,
  isAutomaticRollback,
  isOnVersion,
  pausedBy,
  rolloutFailure,
  rolloutState,
} from './rollout-state.ts';
import { scheduleState } from './schedule-state.ts';
import {
  failureOf,
  hasFailed,
  isCompleted,
  isRejected,
  isUnplaced,
  latestOf,
  loopingOf,
  mayComplete,
  rejectedTaskOf,
  type CrashLoop,
} from './slot-health.ts';
import { slotsOf, type Slot } from './slots.ts';
import { stageState } from './stage-state.ts';
import {
  isEnded,
  isActive,
  taskState,
  taskStateAt,
  view,
  type Family,
  type ViewState,
} from './view-state.ts';

export interface ServiceSummary {
  readonly state: ViewState;
  readonly desired: number;
  /** The slots that are up: one of their tasks runs and is healthy, or has completed as intended. */
  readonly healthy: number;
  readonly slots: readonly Slot[];
  /** The state family of each slot, for the slot bar. Missing slots are `wait`. */
  readonly bar: readonly Family[];
  /** The task whose reason explains an unhealthy service. */
  readonly culprit: TaskFacts | undefined;
  /** A task that waits for its first successful health check. It becomes the culprit once the service is late. */
  readonly checking?: TaskFacts | undefined;
  readonly loop: CrashLoop | undefined;
  readonly unplaced: number;
  readonly isJob: boolean;
  readonly stack: string | undefined;
}

/** How long tasks may take to start before the service counts as degraded. */
export const START_GRACE_MS = 15_000;

/** Returns a global service's slots, excluding down or drained nodes unless no other slot is left. */
function eligibleSlots(slots: readonly Slot[]): readonly Slot[] {
  const filled = slots.filter((slot) => slot.current !== undefined);
  const active = filled.filter((slot) => slot.current !== undefined && isActive(slot.current));
  return active.length === 0 ? filled : active;
}

export function desiredCount(service: ServiceFacts, slots: readonly Slot[]): number {
  const { mode } = service.spec;
  if (service.schedule !== undefined && runsInProgress(service.schedule).length === 0) {
    // Between runs, the slots show the result of the last one.
    return shownSlots(service, slots).length;
  }
  switch (mode.type) {
    case 'replicated':
      return activeStageOf(service) === undefined ? mode.replicas : liveReplicasOf(service);
    case 'replicated-job':
      return completionsOf(service.spec);
    case 'global':
    case 'global-job':
      return shownSlots(service, slots).length;
  }
}

/** Tasks of a job's earlier runs are history and do not affect its state. */
export function isOfCurrentRun(
  service: Pick<ServiceFacts, 'jobIteration'>,
  task: Pick<TaskFacts, 'jobIteration'>,
): boolean {
  return task.jobIteration === undefined || task.jobIteration === service.jobIteration;
}

/** The last attempt of a slot that failed and is not retried. */
function givenUpTask({ current, history: [last] }: Slot): TaskFacts | undefined {
  return current === undefined && last?.desiredState === 'shutdown' && hasFailed(last, true)
    ? last
    : undefined;
}

/** A task is reported as running only after its first successful health check. */
export const isAwaitingHealthCheck = (task: TaskFacts | undefined): boolean =>
  task?.status.state === 'starting' && task.status.container?.health === 'starting';

function isHealthy(task: TaskFacts | undefined, isJob: boolean, node: NodeFacts | undefined): boolean {
  if (task === undefined) {
    return false;
  }
  if (isJob) {
    return task.status.state === 'complete';
  }
  return isActive(task) && taskState(task, node).family === 'ok';
}

/** A transfer that keeps a task stopped for longer than this counts as an outage. */
export const TRANSFER_GRACE_MS = 900_000;

const reasonCodeOf = (task: TaskFacts | undefined): string => task?.status.reason?.code ?? '';

/** Whether a task waits on its node: for a host port, until it listens or is ready, or for its sidecar or target. */
export const isWaitingOnNode = (task: TaskFacts | undefined): boolean =>
  task?.status.state === 'ready'
    ? task.desiredState === 'running' && reasonCodeOf(task) === 'sched.after'
    : ['preparing', 'starting'].includes(task?.status.state ?? '') &&
      ['start.port', 'start.listen', 'start.sidecar', 'start.lease', 'run.readiness'].includes(
        reasonCodeOf(task),
      );

/** Whether a task waits for a move or restore that a user has started. */
export const isWaitingForTransfer = (task: TaskFacts | undefined): boolean =>
  isUnplaced(task) && ['sched.volumeMoving', 'sched.volumeRestoring'].includes(reasonCodeOf(task));

/** Whether a task waits because the node that has its volume is down or removed. */
export const isWaitingForLostVolume = (task: TaskFacts | undefined): boolean =>
  isUnplaced(task) && ['sched.volumeNodeDown', 'sched.volumeNodeRemoved'].includes(reasonCodeOf(task));

interface Waiting {
  /** Tasks for which no node is suitable. */
  readonly unplaced: readonly TaskFacts[];
  /** Tasks that wait for a transfer, which is planned downtime. */
  readonly held: readonly TaskFacts[];
  /** Tasks that wait for a node that is down: for its volume, its at-most-once task or its failover. */
  readonly blocked: readonly TaskFacts[];
}

function waitingTasks(slots: readonly Slot[], nodeOf: NodeLookup, nowMs: number): Waiting {
  const tasks = slots.flatMap(({ current }) => current ?? []);
  const all = tasks.filter((task) => isUnplaced(task) && !isWaitingForPredecessor(task));
  const isHeld = (task: TaskFacts): boolean =>
    isWaitingForTransfer(task) && nowMs - task.status.atMs < TRANSFER_GRACE_MS;
  return {
    unplaced: all.filter((task) => !isHeld(task)),
    held: all.filter(isHeld),
    blocked: slots
      .filter((slot) => isWaitingForLostVolume(slot.current) || isWaitingForDownNode(slot, nodeOf))
      .flatMap(({ current }) => current ?? []),
  };
}

interface SlotCounts {
  readonly desired: number;
  readonly healthy: number;
  readonly failures: readonly TaskFacts[];
  readonly unplaced: number;
  readonly held: number;
  readonly isBlocked: boolean;
  readonly hasNoReadyTask: boolean;
  readonly looping: number;
  /** The label for tasks that crash or are rejected again and again. */
  readonly failingLabel: string | undefined;
  readonly isInGrace: boolean;
  readonly completed: number;
  readonly givenUp: number;
}

/** `task` is the last attempt of a slot that is being retried. */
function failingLabelOf(task: TaskFacts | undefined): string | undefined {
  if (!isRejected(task)) {
    return task && 'service.looping';
  }
  return reasonCodeOf(task).startsWith('image.') ? 'service.pullFailed' : 'service.startFailed';
}

function pausedState(service: ServiceFacts, by: string, family: Family): ViewState {
  const isRollback = rolloutState(service) === 'rollback_paused';
  return view(family, 'paused', 'service.paused', isRollback ? { by, rollbackBy: by } : { by });
}

const pausedFamilyOf = ({ desired, healthy, looping, isInGrace }: SlotCounts): 'bad' | 'warn' =>
  desired > 0 && healthy === 0 && (looping > 0 || !isInGrace) ? 'bad' : 'warn';

function updateState(service: ServiceFacts, facts: SlotCounts, updated: number): ViewState | undefined {
  const counts = { done: updated, total: facts.desired };
  const by = pausedBy(service);
  const pausedFamily = pausedFamilyOf(facts);
  if (by !== undefined) {
    return pausedState(service, by, pausedFamily);
  }
  if (
    service.updateStatus?.state === 'updating' &&
    (facts.looping > 0 || facts.isBlocked || (facts.hasNoReadyTask && !facts.isInGrace))
  ) {
    return undefined;
  }
  switch (rolloutState(service)) {
    case 'updating':
      return view('go', 'updating', 'service.updating', counts);
    case 'rollback_started':
      return view(isAutomaticRollback(service) ? 'warn' : 'go', 'rolled-back', 'service.rollingBack', counts);
    case 'paused':
      return view(pausedFamily, 'paused', 'service.paused');
    case 'rollback_paused':
      return view('bad', 'paused', 'service.rollbackPaused');
    case 'rollback_completed':
    case 'completed':
    case undefined:
      return undefined;
  }
}

/** Returns the state of a service that waits for a dependency. A manual pause takes precedence. */
function dependencyState(service: ServiceFacts, facts: SlotCounts): ViewState | undefined {
  const { waitingFor, updateStatus } = service;
  if (waitingFor === undefined || pausedBy(service) !== undefined) {
    return undefined;
  }
  const { failure } = waitingFor;
  const isDown = facts.healthy === 0;
  if (failure !== undefined) {
    return view(isDown ? 'bad' : 'warn', 'paused', 'service.blocked', { service: failure.service });
  }
  if (rolloutFailure(service)?.cause === 'deadline' && updateStatus?.state === 'paused') {
    return undefined;
  }
  const params = { service: waitingFor.service };
  return facts.healthy < facts.desired && !facts.isInGrace
    ? view(isDown && updateStatus !== undefined ? 'bad' : 'warn', 'pending', 'service.waiting', params)
    : view('go', 'pending', 'service.waiting', params);
}

function jobState({ healthy, desired, givenUp, failingLabel, unplaced }: SlotCounts): ViewState {
  if (givenUp > 0) {
    return view('bad', 'failed', 'service.jobFailed', { healthy, desired });
  }
  if (failingLabel !== undefined) {
    return view('bad', 'failed', failingLabel, { healthy, desired });
  }
  if (unplaced > 0) {
    return view('warn', 'attention', 'service.unplaced', { count: unplaced });
  }
  return healthy < desired
    ? view('go', 'updating', 'service.jobRunning', { healthy, desired })
    : view('ok', 'complete', 'service.jobDone');
}

/** Returns the state of a service that waits for a volume or a node, or undefined if it does not. */
function waitingState({ healthy, desired, held, isBlocked }: SlotCounts): ViewState | undefined {
  if (isBlocked && healthy === 0) {
    return view('bad', 'failed', 'service.down', { healthy, desired });
  }
  return held > 0 && healthy + held >= desired
    ? view('go', 'starting', 'service.starting', { healthy, desired })
    : undefined;
}

function outageLabelOf(facts: SlotCounts): string {
  if (facts.hasNoReadyTask) {
    return 'service.notReady';
  }
  return facts.unplaced === facts.desired ? 'service.unplaced' : 'service.down';
}

function healthState(service: ServiceFacts, facts: SlotCounts): ViewState {
  const counts = { healthy: facts.healthy, desired: facts.desired };
  const isShort = facts.healthy < facts.desired;
  const isLate = facts.failures.length > 0 || !facts.isInGrace;
  if (facts.failingLabel !== undefined) {
    return facts.healthy === 0
      ? view('bad', 'failed', facts.failingLabel, counts)
      : view('warn', 'attention', facts.failingLabel, counts);
  }
  if (facts.desired > 0 && facts.healthy === 0 && isLate) {
    return view('bad', 'failed', outageLabelOf(facts), { ...counts, count: facts.unplaced });
  }
  if (facts.unplaced > 0) {
    return view('warn', 'attention', 'service.unplaced', { count: facts.unplaced });
  }
  if (isShort && isLate) {
    return view('warn', 'attention', 'service.degraded', counts);
  }
  if (isShort) {
    return view('go', 'starting', 'service.starting', counts);
  }
  if (isAutomaticRollback(service)) {
    return view('warn', 'rolled-back', 'service.rolledBack');
  }
  return settledState(facts);
}

function settledState({ desired, completed }: SlotCounts): ViewState {
  if (desired === 0) {
    return view('off', 'stopped', 'service.zero');
  }
  return completed >= desired
    ? view('ok', 'complete', 'service.jobDone')
    : view('ok', 'running', 'service.healthy');
}

/** Returns the slots to count: those with a current task, and those whose task has finished. */
function shownSlots(service: ServiceFacts, all: readonly Slot[]): readonly Slot[] {
  const { type } = service.spec.mode;
  const isGlobal = type.startsWith('global');
  const isFinished = (slot: Slot): boolean =>
    slot.current === undefined &&
    mayComplete(service) &&
    (isCompleted(slot) || (isGlobal && givenUpTask(slot) !== undefined));
  if (type === 'replicated-job') {
    return all;
  }
  const filled = new Set(isGlobal ? eligibleSlots(all) : all.filter((slot) => slot.current !== undefined));
  return all.filter((slot) => filled.has(slot) || isFinished(slot));
}

function stateOf(service: ServiceFacts, facts: SlotCounts, updated: number, nowMs: number): ViewState {
  if (service.pendingDelete === true) {
    return view('off', 'stopped', 'service.removing');
  }
  const preStart = pausedBy(service) === undefined ? preStartState(service, facts.healthy === 0) : undefined;
  if (preStart !== undefined) {
    return preStart;
  }
  if (isJobMode(service.spec.mode)) {
    const state = dependencyState(service, facts) ?? jobState(facts);
    return service.schedule === undefined ? state : scheduleState(service.schedule, state, nowMs);
  }
  return (
    dependencyState(service, facts) ??
    (activeStageOf(service) === undefined || pausedBy(service) !== undefined
      ? updateState(service, facts, updated)
      : stageState(service, facts.healthy >= facts.desired || (facts.isInGrace && facts.looping === 0))) ??
    waitingState(facts) ??
    healthState(service, facts)
  );
}

/** Returns the last failed task of a slot that was not refilled, if the service is short of slots. */
function abandonedTask(all: readonly Slot[], desired: number, isJob: boolean): TaskFacts | undefined {
  const isMissing = all.filter((slot) => slot.current !== undefined).length < desired;
  return isMissing ? all.map((slot) => slot.history[0]).find((task) => hasFailed(task, isJob)) : undefined;
}

function familyOf(slot: Slot, nodeOf: NodeLookup): Family {
  const task = latestOf(slot);
  return task === undefined
    ? 'wait'
    : taskState(task, task.nodeId === undefined ? undefined : nodeOf(task.nodeId)).family;
}

function withMissingSlots(bar: readonly Family[], desired: number): Family[] {
  return Array.from(
    { length: Math.max(bar.length, Math.min(desired, 1000)) },
    (_, index) => bar[index] ?? 'wait',
  );
}

/** A stopped or sleeping service has no problems. It is stopping until its last task has ended. */
function stoppedSummary({ spec, stopped }: ServiceFacts, tasks: readonly TaskFacts[]): ServiceSummary {
  const label = tasks.every((task) => isEnded(task)) ? 'service.stopped' : 'service.stopping';
  return {
    state: view('off', 'stopped', stopped === undefined ? 'service.sleeping' : label),
    desired: 0,
    healthy: 0,
    slots: [],
    bar: [],
    culprit: undefined,
    loop: undefined,
    unplaced: 0,
    isJob: isJobMode(spec.mode),
    stack: stackOf(spec.labels),
  };
}

/** A job that a rollback restored without a run counts as completed. */
function skippedSummary(service: ServiceFacts, tasks: readonly TaskFacts[]): ServiceSummary {
  const desired = desiredCount(service, []);
  const state = isAutomaticRollback(service)
    ? view('warn', 'rolled-back', 'service.rolledBack')
    : view('ok', 'complete', 'service.jobDone');
  return { ...stoppedSummary(service, tasks), state, desired, healthy: desired };
}

function updatedCount(service: ServiceFacts, slots: readonly Slot[], nowMs: number): number {
  return slots.filter(
    ({ current }) =>
      current !== undefined &&
      isOnVersion(service, current) &&
      taskStateAt(current, undefined, nowMs).family === 'ok',
  ).length;
}

/** Computes a service's state from its tasks. */
export function summarise(
  service: ServiceFacts,
  tasks: readonly TaskFacts[],
  nodeOf: NodeLookup,
  nowMs: number,
): ServiceSummary {
  if (isSuspended(service) && service.pendingDelete !== true) {
    return stoppedSummary(service, tasks);
  }
  if (isRunSkipped(service) && service.pendingDelete !== true) {
    return skippedSummary(service, tasks);
  }
  // A revision on trial must not hide an outage of the one that serves.
  return summariseLive(service, liveTasksOf(service, tasks), nodeOf, nowMs);
}

function summariseLive(
  service: ServiceFacts,
  tasks: readonly TaskFacts[],
  nodeOf: NodeLookup,
  nowMs: number,
): ServiceSummary {
  const all = slotsOf(tasks.filter((task) => isOfCurrentRun(service, task)));
  const slots = all.filter((slot) => slot.current !== undefined);
  const isJob = isJobMode(service.spec.mode);
  const desired = desiredCount(service, all);
  const nodeOfTask = (task: TaskFacts | undefined) =>
    task?.nodeId === undefined ? undefined : nodeOf(task.nodeId);
  const shown = shownSlots(service, all);
  const isOneShot = mayComplete(service);
  const completed = new Set(isOneShot ? shown.filter(isCompleted) : []);
  const looping = loopingOf(slots, nowMs);
  const failing = looping.culprit ?? slots.map(rejectedTaskOf).find((task) => task !== undefined);
  const isServed = ({ key, serving, current }: Slot): boolean =>
    isHealthy(serving, isJob, nodeOfTask(serving)) && (serving !== current || !looping.keys.has(key));
  // A service with only standbys receives no traffic.
  const isUnready = hasNoReadyTask(tasks, nodeOf);
  const healthy = isUnready ? 0 : shown.filter((slot) => completed.has(slot) || isServed(slot)).length;
  const failures = slots.flatMap((slot) => failureOf(slot, isOneShot) ?? []);
  const givenUp = all.flatMap((slot) => givenUpTask(slot) ?? []);
  const waiting = slots.filter((slot) => !isHealthy(slot.current, isJob, nodeOfTask(slot.current)));
  const youngest = Math.max(service.updatedAtMs, ...waiting.map((slot) => slot.current?.createdAtMs ?? 0));
  const { unplaced: unplacedTasks, held, blocked } = waitingTasks(slots, nodeOf, nowMs);
  const facts: SlotCounts = {
    desired,
    healthy,
    failures,
    unplaced: unplacedTasks.length,
    held: held.length,
    isBlocked: blocked.length > 0,
    hasNoReadyTask: isUnready,
    looping: looping.keys.size,
    failingLabel: failingLabelOf(failing),
    isInGrace: nowMs - youngest < START_GRACE_MS,
    completed: completed.size,
    givenUp: givenUp.length,
  };
  const checking = waiting.map(latestOf).find(isAwaitingHealthCheck);
  const state = stateOf(service, facts, updatedCount(service, slots, nowMs), nowMs);
  const bar = shown.map((slot): Family =>
    isServed(slot) ? 'ok' : looping.keys.has(slot.key) ? 'bad' : familyOf(slot, nodeOf),
  );
  return {
    state,
    desired,
    healthy,
    slots: shown,
    bar: withMissingSlots(bar, desired),
    culprit:
      state.family === 'ok' || state.family === 'off'
        ? undefined
        : ([
            ...blocked,
            failing,
            ...failures,
            ...unplacedTasks,
            ...held,
            unreadyTaskOf(tasks),
            waiting.map(latestOf).find((task) => isWaitingOnNode(task) || isWaitingForPredecessor(task)),
            ...(isOneShot ? givenUp : []),
            isAboutRollout(state) ? failedRolloutTask(service, tasks) : undefined,
          ].find((task) => task !== undefined) ??
          abandonedTask(all, desired, isOneShot) ??
          (state.family === 'go' ? undefined : checking)),
    checking,
    loop: looping.loop,
    unplaced: unplacedTasks.length,
    isJob,
    stack: stackOf(service.spec.labels),
  };
}
