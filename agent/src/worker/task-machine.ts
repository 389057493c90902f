import { defined } from '@skep/kernel';
import type { SwarmError } from '@skep/kernel';
import {
  compareTaskStates,
  isTerminalState,
  type ContainerStatus,
  type Task,
  type TaskReason,
  type TaskState,
  type TaskStatus,
} from '@skep/model';

import type { HealthState } from '../engine/api/container-api.ts';
import { POST_START_DONE, isPostStartDone } from './legacy-status.ts';
import type { PostStart } from './task-hooks.ts';
import {
  neverRanReason,
  outOfMemoryReason,
  refusalReason,
  unhealthyReason,
  type TaskFailure,
} from './task-reason.ts';

/** The state of a task's container in the engine. */
export type ObservedContainer =
  | { readonly kind: 'none' }
  | { readonly kind: 'created'; readonly id: string }
  | {
      readonly kind: 'running';
      readonly id: string;
      readonly pid: number;
      readonly health: 'none' | 'starting' | 'healthy' | 'unhealthy';
    }
  | {
      readonly kind: 'exited';
      readonly id: string;
      readonly exitCode: number;
      readonly isOomKilled: boolean;
      /** The start error if the container never ran, otherwise empty. */
      readonly error: string;
    };

/** The input of the task state machine. */
export interface TaskSituation {
  readonly task: Task;
  /** False after the task was unassigned. Its container is then removed. */
  readonly isWanted: boolean;
  /** The status that this node last reported. */
  readonly status: TaskStatus;
  readonly container: ObservedContainer;
  /** Whether this node has started to stop the container. */
  readonly isStopping: boolean;
  /** The health state at the time an unhealthy container was stopped. */
  readonly health?: HealthState | undefined;
  readonly postStart: PostStart;
  /** Whether `makeReady` has been called for the container. */
  readonly isMadeReady?: boolean;
  /** The error message of a failed pre_stop hook. */
  readonly preStopFailure?: string | undefined;
  readonly nowMs: number;
}

export type TaskStep =
  /** Only the status changes. */
  | { readonly kind: 'report'; readonly status: TaskStatus }
  /** Pull the image and create the container. */
  | { readonly kind: 'prepare' }
  /** Set up the container ahead of its start. */
  | { readonly kind: 'makeReady' }
  | { readonly kind: 'start' }
  /** Run the post_start hooks. */
  | { readonly kind: 'postStart' }
  | { readonly kind: 'stop' }
  /** Remove the container. */
  | { readonly kind: 'remove' }
  /** Drop the task from this node's state. */
  | { readonly kind: 'forget' }
  /** Wait for the assignment or the container to change. */
  | { readonly kind: 'wait' };

const WAIT: TaskStep = { kind: 'wait' };

function containerStatusOf(container: ObservedContainer): ContainerStatus | undefined {
  switch (container.kind) {
    case 'none':
      return undefined;
    case 'created':
      return { containerId: container.id };
    case 'running':
      return {
        containerId: container.id,
        pid: container.pid,
        ...(container.health === 'none' ? {} : { health: container.health }),
      };
    case 'exited':
      return {
        containerId: container.id,
        exitCode: container.exitCode,
        ...(container.isOomKilled ? { oomKilled: true } : {}),
      };
  }
}

interface StatusParts {
  readonly state: TaskState;
  readonly message: string;
  readonly err?: string;
  readonly reason?: TaskReason;
}

function report(situation: TaskSituation, parts: StatusParts): TaskStep {
  const container = containerStatusOf(situation.container) ?? situation.status.container;
  const { hostPorts } = situation.status;
  return {
    kind: 'report',
    status: {
      ...parts,
      atMs: situation.nowMs,
      ...(container === undefined ? {} : { container }),
      ...(hostPorts === undefined ? {} : { hostPorts }),
    },
  };
}

/** Returns why an exited container counts as failed, or undefined after a clean exit. */
function exitFailure(
  task: Task,
  container: Extract<ObservedContainer, { kind: 'exited' }>,
): TaskFailure | undefined {
  const code = String(container.exitCode);
  if (container.isOomKilled) {
    return { err: `task: non-zero exit (${code}): out of memory`, reason: outOfMemoryReason(task) };
  }
  if (container.error !== '') {
    return { err: container.error, reason: neverRanReason(container.exitCode, container.error) };
  }
  if (container.exitCode !== 0) {
    return { err: `task: non-zero exit (${code})`, reason: { code: 'run.exit', params: { code } } };
  }
  return undefined;
}

/** Returns the next step of a task that is being shut down or removed. */
function stepDown(situation: TaskSituation): TaskStep {
  const { container, isStopping, isWanted, status } = situation;
  if (container.kind === 'running') {
    return isStopping ? WAIT : { kind: 'stop' };
  }
  if (!isTerminalState(status.state) && isWanted) {
    const { preStopFailure: err } = situation;
    return report(situation, defined({ state: 'shutdown' as const, message: 'shutdown', err }));
  }
  if (isWanted) {
    return WAIT;
  }
  return container.kind === 'none' ? { kind: 'forget' } : { kind: 'remove' };
}

function stepStarting(situation: TaskSituation): TaskStep {
  const { container } = situation;
  switch (container.kind) {
    case 'created':
      return { kind: 'start' };
    case 'running':
      return stepPostStart(situation, container.health) ?? runningStep(situation, container.health);
    case 'exited':
      return ended(situation, container);
    case 'none':
      return lost(situation);
  }
}

/**
 * A task becomes running only after its post_start hooks succeed, regardless of its health. Returns undefined when the
 * hooks no longer determine the step.
 */
function stepPostStart(
  situation: TaskSituation,
  health: 'none' | 'starting' | 'healthy' | 'unhealthy',
): TaskStep | undefined {
  const { postStart, isStopping, status } = situation;
  switch (postStart) {
    case 'due':
      return { kind: 'postStart' };
    case 'running':
      return health === 'unhealthy' ? undefined : WAIT;
    case 'done':
      return health === 'starting' && !isPostStartDone(status) && hasPostStart(situation.task)
        ? report(situation, { state: 'starting', message: POST_START_DONE })
        : undefined;
    default:
      return isStopping ? WAIT : { kind: 'stop' };
  }
}

const hasPostStart = ({ spec }: Task): boolean => (spec.container.hooks?.postStart ?? []).length > 0;

function runningStep(
  situation: TaskSituation,
  health: 'none' | 'starting' | 'healthy' | 'unhealthy',
): TaskStep {
  if (health === 'unhealthy') {
    return situation.isStopping ? WAIT : { kind: 'stop' };
  }
  if (situation.status.state === 'starting' && health !== 'starting') {
    return report(situation, { state: 'running', message: 'started' });
  }
  const { state, message, container } = situation.status;
  // Reported once, so that clients can show that the task is waiting for its health check.
  if (state === 'starting' && container?.health !== 'starting') {
    return report(situation, { state, message });
  }
  return WAIT;
}

function ended(
  situation: TaskSituation,
  container: Extract<ObservedContainer, { kind: 'exited' }>,
): TaskStep {
  if (typeof situation.postStart === 'object') {
    return report(situation, { state: 'failed', message: 'starting', ...situation.postStart });
  }
  if (situation.isStopping) {
    // The node stops a task with desired state running only if it is unhealthy.
    return report(situation, {
      state: 'failed',
      message: 'unhealthy container',
      err: 'task: unhealthy container',
      reason: unhealthyReason(situation.health),
    });
  }
  const failure = exitFailure(situation.task, container);
  return failure === undefined
    ? report(situation, { state: 'complete', message: 'finished' })
    : report(situation, { state: 'failed', message: 'started', ...failure });
}

function lost(situation: TaskSituation): TaskStep {
  return report(situation, {
    state: 'failed',
    message: 'started',
    err: 'task: the container no longer exists',
    reason: { code: 'engine.unknown' },
  });
}

/** Whether a task uses host ports or files, which its predecessor in the slot may hold until it stops. */
function needsPredecessorsThings({ endpointPorts = [], spec }: Task): boolean {
  const { mounts = [], secrets = [], configs = [] } = spec.container;
  return (
    endpointPorts.some(({ publishMode }) => publishMode === 'host') ||
    mounts.length + secrets.length + configs.length > 0
  );
}

/**
 * The task state machine. Returns one step at a time, so that each can be reported and interrupted. States follow
 * Swarm's order and never regress.
 */
export function nextStep(situation: TaskSituation): TaskStep {
  const { task, status, container, isWanted } = situation;
  if (!isWanted || compareTaskStates(task.desiredState, 'running') > 0) {
    return stepDown(situation);
  }
  if (isTerminalState(status.state)) {
    return WAIT;
  }
  switch (status.state) {
    case 'new':
    case 'pending':
    case 'assigned':
      return report(situation, { state: 'accepted', message: 'accepted' });
    case 'accepted':
      return report(situation, { state: 'preparing', message: 'preparing' });
    case 'preparing':
      return container.kind === 'none'
        ? { kind: 'prepare' }
        : report(situation, { state: 'ready', message: 'prepared' });
    case 'ready':
      if (compareTaskStates(task.desiredState, 'running') < 0) {
        return situation.isMadeReady === true || needsPredecessorsThings(task) ? WAIT : { kind: 'makeReady' };
      }
      return report(situation, { state: 'starting', message: 'starting' });
    case 'starting':
      return stepStarting(situation);
    default:
      return stepRunning(situation);
  }
}

function stepRunning(situation: TaskSituation): TaskStep {
  const { container } = situation;
  switch (container.kind) {
    case 'running':
      return runningStep(situation, container.health);
    case 'exited':
      return ended(situation, container);
    case 'created':
    case 'none':
      return lost(situation);
  }
}

/** Returns the status after a permanent failure: `rejected` during preparation, `failed` during the start. */
export function failedStatus(
  situation: TaskSituation,
  step: 'prepare' | 'start',
  error: SwarmError,
): TaskStatus {
  const state: TaskState = step === 'prepare' ? 'rejected' : 'failed';
  const container = containerStatusOf(situation.container) ?? situation.status.container;
  return defined({
    state,
    atMs: situation.nowMs,
    message: step === 'prepare' ? 'preparing' : 'starting',
    err: error.message,
    reason: refusalReason(error, step, situation.task),
    container,
  });
}
