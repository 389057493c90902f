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

/** The container of a task as the engine shows it. */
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
      /** Why it never ran, else empty. */
      readonly error: string;
    };

/** All that decides a task's next step on its node. */
export interface TaskSituation {
  readonly task: Task;
  /** False once the assignment was removed: the container goes too. */
  readonly isWanted: boolean;
  /** The last status of this node for the task. */
  readonly status: TaskStatus;
  readonly container: ObservedContainer;
  /** Whether this node has asked the container to stop. */
  readonly isStopping: boolean;
  /** What the health check said when this node gave the container up; absent when it did not. */
  readonly health?: HealthState | undefined;
  readonly postStart: PostStart;
  /** Whether the engine was asked to make the container ready. */
  readonly isMadeReady?: boolean;
  /** What went wrong before the stop signal. */
  readonly preStopFailure?: string | undefined;
  readonly nowMs: number;
}

export type TaskStep =
  /** Only the status changes. */
  | { readonly kind: 'report'; readonly status: TaskStatus }
  /** Pull the image and create the container. */
  | { readonly kind: 'prepare' }
  /** Do what can be done before the container may start. */
  | { readonly kind: 'makeReady' }
  | { readonly kind: 'start' }
  /** Run what the service wants run after the start. */
  | { readonly kind: 'postStart' }
  | { readonly kind: 'stop' }
  /** Delete the container. */
  | { readonly kind: 'remove' }
  /** Nothing of the task is left on this node. */
  | { readonly kind: 'forget' }
  /** Wait for a change of the assignment or of the container. */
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

/** Why an ended container counts as failed; undefined when it ended well. */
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

/** The next step of a task whose container is no longer wanted running (shutdown, removal). */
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

/** A task runs once the commands after its start have ended well, whatever its health. Undefined when they are over. */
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
  // Reported once, so that clients can tell that the task waits for its health check.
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
    // Stopped by this node although it was wanted running: only an unhealthy container is.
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

/** Whether a task uses what the one before it in its slot may hold until it has ended: ports of the host, or files. */
function needsPredecessorsThings({ endpointPorts = [], spec }: Task): boolean {
  const { mounts = [], secrets = [], configs = [] } = spec.container;
  return (
    endpointPorts.some(({ publishMode }) => publishMode === 'host') ||
    mounts.length + secrets.length + configs.length > 0
  );
}

/**
 * What a node must do next for a task: one step at a time, so that each is reported and can be interrupted. The order
 * of states is Swarm's; a state never goes back.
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

/** The status after a step that failed for good: REJECTED before the container was to start, FAILED from then on. */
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
