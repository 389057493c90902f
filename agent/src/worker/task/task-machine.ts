import { defined, isDeepEqual } from '@skep/kernel';
import type { SwarmError } from '@skep/kernel';
import {
  compareTaskStates,
  isTerminalState,
  replicaStepsOf,
  type ContainerStatus,
  type Task,
  type TaskState,
  type TaskStatus,
} from '@skep/model';
import { LEASE_EXPIRED_ERROR } from '@skep/model/task-lease';
import type { WireTask } from '@skep/wire';

import type { HealthState } from '../../engine/api/container-api.ts';
import type { LeaseState } from '../lease/task-leases.ts';
import { POST_START_DONE, isPostStartDone } from './post-start-status.ts';
import type { Verdict } from './readiness-status.ts';
import type { SidecarWait } from './sidecars.ts';
import type { PostStart } from './task-hooks.ts';
import {
  startFailureReason,
  outOfMemoryReason,
  engineErrorReason,
  unhealthyReason,
  type TaskFailure,
} from './task-reason.ts';

export type Health = 'none' | 'starting' | 'healthy' | 'unhealthy';

/** The state of a task's container in the engine. */
export type ObservedContainer =
  | { readonly kind: 'none' }
  | { readonly kind: 'created'; readonly id: string }
  | {
      readonly kind: 'running';
      readonly id: string;
      readonly pid: number;
      readonly health: Health;
    }
  | {
      readonly kind: 'exited';
      readonly id: string;
      readonly exitCode: number;
      readonly isOomKilled: boolean;
      /** The start error if the container never ran, otherwise empty. */
      readonly error: string;
    };

export interface TaskSnapshot {
  readonly task: WireTask;
  /** False after the task was unassigned. Its container is then removed. */
  readonly isAssigned: boolean;
  /** The assignment is from the disk. The task must not start, because it may have been replaced while the node was off. */
  readonly isRestored?: boolean;
  /** The status that this node last reported. */
  readonly status: TaskStatus;
  readonly container: ObservedContainer;
  /** Whether this node has started to stop the container. */
  readonly isStopping: boolean;
  /** The health state at the time an unhealthy container was stopped. */
  readonly health?: HealthState | undefined;
  readonly postStart: PostStart;
  /** Present while the ports of the running container are watched. */
  readonly readiness?:
    | 'unknown'
    | { readonly ports: TaskStatus['ports']; readonly awaitedPort: number | undefined }
    | undefined;
  /** Present if the task has a readiness check. */
  readonly probe?: Verdict | undefined;
  /** Why the task must stay in its state, because of its target or its sidecars. */
  readonly sidecarWait?: SidecarWait | undefined;
  /** Absent if the task needs no lease. */
  readonly lease?: LeaseState | undefined;
  /** Whether the container has passed the step `check`. */
  readonly isChecked?: boolean;
  /** Whether `makeReady` has been called for the container. */
  readonly isPrepared?: boolean;
  /** The error message of a failed pre_stop hook. */
  readonly preStopFailure?: string | undefined;
  readonly nowMs: number;
}

export type TaskStep =
  /** Only the status changes. */
  | { readonly kind: 'report'; readonly status: TaskStatus }
  /** Pull the image and create the container. */
  | { readonly kind: 'prepare' }
  /** Test whether the container could start, while the task that it replaces still runs. */
  | { readonly kind: 'check' }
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

const LEASE_WAIT = { message: 'waiting for a lease', reason: { code: 'start.lease' } } as const;
/** Not `failed`, which would count against the restart policy and the update. */
const LEASE_LOST = {
  state: 'shutdown',
  message: 'lease expired',
  err: LEASE_EXPIRED_ERROR,
  reason: { code: 'run.lease' },
} as const;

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

/** A task that has ended keeps its ports for its successor. One that is no longer watched drops them, before they are outdated. */
function portsOf({ readiness, status, container }: TaskSnapshot): TaskStatus['ports'] {
  return readiness === 'unknown' || container.kind !== 'running' ? status.ports : readiness?.ports;
}

/** Keeps a healthy task from running until it listens, and reports later changes of its ports. */
function stepPorts(snapshot: TaskSnapshot, health: Health): TaskStep | undefined {
  const { readiness, status } = snapshot;
  if (health === 'unhealthy' || (health === 'starting' && status.state === 'starting')) {
    return undefined;
  }
  if (readiness === 'unknown') {
    return WAIT;
  }
  const isReported = isDeepEqual(readiness?.ports, status.ports);
  if (status.state !== 'starting') {
    return isReported ? undefined : report(snapshot, { state: status.state, message: status.message });
  }
  if (readiness?.awaitedPort === undefined) {
    return undefined;
  }
  const port = String(readiness.awaitedPort);
  const message = `waiting for port ${port} to accept connections`;
  return isReported && status.message === message
    ? WAIT
    : report(snapshot, { state: 'starting', message, reason: { code: 'start.listen', params: { port } } });
}

/** Keeps a healthy task from running until it is ready or a standby, and reports later changes. */
function stepProbe(snapshot: TaskSnapshot, health: Health): TaskStep | undefined {
  const { probe, status } = snapshot;
  if (probe === undefined || health === 'unhealthy') {
    return undefined;
  }
  const { readiness, reason } = probe;
  if (status.state === 'running') {
    const isReported = readiness === status.readiness && isDeepEqual(reason, status.reason);
    return isReported ? undefined : report(snapshot, { state: 'running', message: status.message });
  }
  if (health === 'starting' || readiness !== 'failing') {
    return undefined;
  }
  return isDeepEqual(reason, status.reason)
    ? WAIT
    : report(snapshot, { state: 'starting', message: 'waiting for the readiness check to pass', reason });
}

function report(
  snapshot: TaskSnapshot,
  parts: Pick<TaskStatus, 'state' | 'message' | 'err' | 'reason'>,
): TaskStep {
  const container = containerStatusOf(snapshot.container) ?? snapshot.status.container;
  const { hostPorts } = snapshot.status;
  const ports = portsOf(snapshot);
  return {
    kind: 'report',
    status: {
      ...parts,
      ...(parts.state === 'running' ? snapshot.probe : {}),
      atMs: snapshot.nowMs,
      ...(container === undefined ? {} : { container }),
      ...(hostPorts === undefined ? {} : { hostPorts }),
      ...(ports === undefined ? {} : { ports }),
    },
  };
}

/** Reports the next state, unless the task waits for another one in its network namespace, or for a lease to start. */
function advance(snapshot: TaskSnapshot, next: Pick<TaskStatus, 'state' | 'message'>): TaskStep {
  const { sidecarWait, lease, status } = snapshot;
  const wait = sidecarWait ?? (next.state === 'starting' && lease === 'awaited' ? LEASE_WAIT : undefined);
  if (wait === undefined) {
    return report(snapshot, next);
  }
  return status.message === wait.message ? WAIT : report(snapshot, { state: status.state, ...wait });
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
    return { err: container.error, reason: startFailureReason(container.exitCode, container.error) };
  }
  if (container.exitCode !== 0) {
    return { err: `task: non-zero exit (${code})`, reason: { code: 'run.exit', params: { code } } };
  }
  return undefined;
}

/** Returns the next step of a task that is being shut down or removed. */
function stepDown(snapshot: TaskSnapshot): TaskStep {
  const { container, isStopping, isAssigned, status } = snapshot;
  if (container.kind === 'running') {
    return isStopping ? WAIT : { kind: 'stop' };
  }
  if (!isTerminalState(status.state) && isAssigned) {
    const { preStopFailure: err } = snapshot;
    return report(snapshot, defined({ state: 'shutdown' as const, message: 'shutdown', err }));
  }
  if (isAssigned) {
    return WAIT;
  }
  return container.kind === 'none' ? { kind: 'forget' } : { kind: 'remove' };
}

function stepPreparing(snapshot: TaskSnapshot): TaskStep {
  // A stored assignment lacks the leader's requests for a digest and for checks.
  if (snapshot.isRestored === true) {
    return WAIT;
  }
  if (snapshot.container.kind === 'none') {
    return { kind: 'prepare' };
  }
  const isUnchecked =
    snapshot.container.kind === 'created' &&
    snapshot.task.preflight !== undefined &&
    snapshot.isChecked !== true;
  return isUnchecked ? { kind: 'check' } : advance(snapshot, { state: 'ready', message: 'prepared' });
}

function stepStarting(snapshot: TaskSnapshot): TaskStep {
  const { container } = snapshot;
  switch (container.kind) {
    case 'created':
      return snapshot.isRestored === true || snapshot.lease === 'awaited' ? WAIT : { kind: 'start' };
    case 'running':
      return (
        stepPostStart(snapshot, container.health) ??
        stepPorts(snapshot, container.health) ??
        stepProbe(snapshot, container.health) ??
        runningStep(snapshot, container.health)
      );
    case 'exited':
      return stepExited(snapshot, container);
    case 'none':
      return stepLost(snapshot);
  }
}

/**
 * A task becomes running only after its post_start hooks succeed, regardless of its health. Returns undefined when the
 * hooks no longer determine the step.
 */
function stepPostStart(snapshot: TaskSnapshot, health: Health): TaskStep | undefined {
  const { postStart, isStopping, status } = snapshot;
  switch (postStart) {
    case 'due':
      return { kind: 'postStart' };
    case 'running':
      return health === 'unhealthy' ? undefined : WAIT;
    case 'done':
      return health === 'starting' && !isPostStartDone(status) && hasPostStart(snapshot.task)
        ? report(snapshot, { state: 'starting', message: POST_START_DONE })
        : undefined;
    default:
      return isStopping ? WAIT : { kind: 'stop' };
  }
}

const hasPostStart = ({ spec }: Task): boolean => (spec.container.hooks?.postStart ?? []).length > 0;

function runningStep(snapshot: TaskSnapshot, health: Health): TaskStep {
  if (health === 'unhealthy') {
    return snapshot.isStopping ? WAIT : { kind: 'stop' };
  }
  const { state, message, container } = snapshot.status;
  if (state === 'starting' && health !== 'starting') {
    return advance(snapshot, { state: 'running', message: 'started' });
  }
  // Reported once, so that clients can show that the task is waiting for its health check.
  if (state === 'starting' && container?.health !== 'starting') {
    return report(snapshot, { state, message });
  }
  return WAIT;
}

function stepExited(
  snapshot: TaskSnapshot,
  container: Extract<ObservedContainer, { kind: 'exited' }>,
): TaskStep {
  if (typeof snapshot.postStart === 'object') {
    return report(snapshot, { state: 'failed', message: 'starting', ...snapshot.postStart });
  }
  if (snapshot.isStopping) {
    // The node stops a task with desired state running only if it is unhealthy.
    return report(snapshot, {
      state: 'failed',
      message: 'unhealthy container',
      err: 'task: unhealthy container',
      reason: unhealthyReason(snapshot.health),
    });
  }
  const failure = exitFailure(snapshot.task, container);
  return failure === undefined
    ? report(snapshot, { state: 'complete', message: 'finished' })
    : report(snapshot, { state: 'failed', message: 'started', ...failure });
}

function stepLost(snapshot: TaskSnapshot): TaskStep {
  return report(snapshot, {
    state: 'failed',
    message: 'started',
    err: 'task: the container no longer exists',
    reason: { code: 'engine.unknown' },
  });
}

/** Whether a task uses host ports or files, which its predecessor in the slot may hold until it stops. */
function mayConflictWithPredecessor({ endpointPorts = [], spec }: Task): boolean {
  const { mounts = [], secrets = [], configs = [] } = spec.container;
  return (
    endpointPorts.some(({ publishMode }) => publishMode === 'host') ||
    mounts.length + secrets.length + configs.length > 0
  );
}

/** The `pre_start` steps of a replica use its addresses first. */
const canSetUpEarly = (task: Task): boolean =>
  task.oneOff === undefined &&
  task.targetTaskId === undefined &&
  !mayConflictWithPredecessor(task) &&
  replicaStepsOf(task.spec.container).length === 0;

/**
 * The task state machine. Returns one step at a time, so that each can be reported and interrupted. States follow
 * Swarm's order and never regress.
 */
export function nextStep(snapshot: TaskSnapshot): TaskStep {
  const { task, status, isAssigned } = snapshot;
  if (!isAssigned || compareTaskStates(task.desiredState, 'running') > 0) {
    return stepDown(snapshot);
  }
  if (isTerminalState(status.state)) {
    return WAIT;
  }
  if (snapshot.lease === 'lost' && snapshot.container.kind !== 'running') {
    return report(snapshot, LEASE_LOST);
  }
  switch (status.state) {
    case 'new':
    case 'pending':
    case 'assigned':
      return report(snapshot, { state: 'accepted', message: 'accepted' });
    case 'accepted':
      return report(snapshot, { state: 'preparing', message: 'preparing' });
    case 'preparing':
      return stepPreparing(snapshot);
    case 'ready':
      return stepReady(snapshot);
    case 'starting':
      return stepStarting(snapshot);
    default:
      return stepRunning(snapshot);
  }
}

function stepReady(snapshot: TaskSnapshot): TaskStep {
  const { task } = snapshot;
  // A power loss can undo the record of a start, and a lost task then has the desired state `ready` again.
  if (compareTaskStates(task.desiredState, 'running') < 0 && snapshot.container.kind !== 'exited') {
    return snapshot.isPrepared === true || !canSetUpEarly(task) ? WAIT : { kind: 'makeReady' };
  }
  return advance(snapshot, { state: 'starting', message: 'starting' });
}

function stepRunning(snapshot: TaskSnapshot): TaskStep {
  const { container } = snapshot;
  switch (container.kind) {
    case 'running':
      return (
        stepPorts(snapshot, container.health) ??
        stepProbe(snapshot, container.health) ??
        runningStep(snapshot, container.health)
      );
    case 'exited':
      return stepExited(snapshot, container);
    case 'created':
    case 'none':
      return stepLost(snapshot);
  }
}

/** Returns the status after a permanent failure: `rejected` during preparation, `failed` during the start. */
export function failedStatus(
  snapshot: TaskSnapshot,
  step: 'prepare' | 'start',
  error: SwarmError,
): TaskStatus {
  const state: TaskState = step === 'prepare' ? 'rejected' : 'failed';
  const container = containerStatusOf(snapshot.container) ?? snapshot.status.container;
  return defined({
    state,
    atMs: snapshot.nowMs,
    message: step === 'prepare' ? 'preparing' : 'starting',
    err: error.message,
    reason: engineErrorReason(error, step, snapshot.task),
    container,
    ...(snapshot.lease === 'lost' ? LEASE_LOST : {}),
  });
}
