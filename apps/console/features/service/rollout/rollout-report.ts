import { effectiveUpdateConfig } from '@skep/model/defaults';
import { isRollbackRollout, blockingPreStart, rollbackTarget } from '@skep/model/service-revisions';
import { updateOrderOf } from '@skep/model/update-order';
import {
  isAutomaticRollback,
  failedSlots,
  isActive,
  isOnVersion,
  isPrepared,
  isRejected,
  mayComplete,
  pausedBy,
  slotsOf,
  taskStateAt,
  type NodeLookup,
  type Slot,
} from '@skep/reasons';

import { minRolloutMs, batchIntervalMs, type RolloutPolicy } from '../../../live/rollout-time.ts';
import type { ServiceRow, TaskRow } from '../../../live/rows.ts';

/** The condition that an update is currently waiting for. */
export type RolloutWait =
  /** Nodes prepare the replacements, while the old tasks keep running. */
  | { readonly kind: 'preparing'; readonly count: number }
  /** New tasks are not running yet. */
  | { readonly kind: 'starting'; readonly count: number }
  /** Old tasks must stop before their replacements start. */
  | { readonly kind: 'stopping'; readonly count: number }
  /** New tasks are running and in their monitor period. */
  | { readonly kind: 'watching'; readonly leftMs: number }
  /** The delay between two batches. */
  | { readonly kind: 'delay'; readonly leftMs: number }
  /** The leader is about to start the next batch or complete the update. */
  | { readonly kind: 'next' | 'finishing' }
  /** The `pre_start` steps have not succeeded yet. */
  | { readonly kind: 'preStart' }
  /** A dependency is not ready or has failed. */
  | { readonly kind: 'dependency' | 'blocked'; readonly service: string }
  | { readonly kind: 'paused'; readonly by: string | undefined };

export interface RolloutFailure {
  /** The earliest failed task that is still retained. */
  readonly first: TaskRow;
  /** Number of slots with a failed task. */
  readonly count: number;
}

export interface RolloutReport {
  readonly isRollback: boolean;
  /** Whether the managers rolled back because the new version failed. */
  readonly isAutomatic: boolean;
  readonly isFinished: boolean;
  readonly policy: RolloutPolicy;
  /** Tasks of the desired version, and outdated tasks. Both are in slot order. */
  readonly fresh: readonly TaskRow[];
  readonly old: readonly TaskRow[];
  /** Number of new tasks that are healthy or have completed. */
  readonly done: number;
  /** Undefined if there is only one batch. */
  readonly batch: { readonly at: number; readonly of: number } | undefined;
  readonly wait: RolloutWait | undefined;
  /** Lower bound of the remaining time. Undefined if it is unknown or `wait` already covers it. */
  readonly minRemainingMs: number | undefined;
  /** Task failures during the update. */
  readonly failure: RolloutFailure | undefined;
  /** Number of slots that may fail before the failure action applies. */
  readonly allowed: number;
  /** The effective failure action. */
  readonly onFailure: RolloutPolicy['failureAction'];
}

export interface RolloutInput {
  readonly service: ServiceRow;
  /** All tasks of the service, including ended ones. */
  readonly tasks: readonly TaskRow[];
  /** Desired number of tasks. */
  readonly desired: number;
  readonly nodeOf: NodeLookup;
  readonly nowMs: number;
}

/** The state of one slot in an update. */
interface SlotState {
  /** Tasks that this update created in the slot, newest first. */
  readonly created: readonly TaskRow[];
  readonly fresh: TaskRow | undefined;
  readonly old: readonly TaskRow[];
  /** When the first new task started or ended. */
  readonly doneAtMs: number | undefined;
  /** The first new task that failed. */
  readonly failed: TaskRow | undefined;
}

const hasExited = ({ status: { state } }: TaskRow) =>
  state === 'failed' || state === 'rejected' || state === 'complete';

/** A one-shot task that exited with code 0. */
const hasSucceeded = (service: ServiceRow, task: TaskRow) =>
  task.status.state === 'complete' && mayComplete(service);

const toMs = (nanoseconds: number) => nanoseconds / 1e6;

/**
 * Derives the progress of a service's update from live state, or returns undefined if it was never updated.
 * The orchestrator's `update-plan.ts` decides from the same data.
 */
export function rolloutReport(input: RolloutInput): RolloutReport | undefined {
  const { service, tasks } = input;
  const { updateStatus, spec } = service;
  if (updateStatus === undefined) {
    return undefined;
  }
  const { state } = updateStatus;
  // A rollback to a revision is stored as an update, and follows the update policy.
  const usesRollbackPolicy = state.startsWith('rollback');
  const isFinished = state === 'completed' || state === 'rollback_completed';
  const isAutomatic = isAutomaticRollback(service);
  const phase = usesRollbackPolicy ? 'rollback' : 'update';
  const policy = { ...effectiveUpdateConfig(spec[phase]), order: updateOrderOf(service, phase) };
  const slots = slotsOf(tasks).map((slot) => slotStateOf(slot, input, policy));
  const wait = isFinished ? undefined : waitOf(slots, input, policy);
  const fresh = slots.flatMap((slot) => slot.fresh ?? []);
  return {
    isRollback: isRollbackRollout(service),
    isAutomatic,
    isFinished,
    policy,
    fresh,
    old: slots.flatMap(({ old }) => old),
    done: fresh.filter(
      (task) =>
        hasSucceeded(service, task) ||
        (isActive(task) && taskStateAt(task, undefined, input.nowMs).family === 'ok'),
    ).length,
    batch: isFinished ? undefined : batchOf(slots, policy),
    wait,
    minRemainingMs: wait === undefined ? undefined : minRemainingOf(slots, wait, policy),
    failure: isFinished && failedSlots(service) === 0 ? undefined : failureOf(slots),
    allowed: Math.floor((policy.maxFailurePerMille * input.desired) / 1000),
    // Without a spec to roll back to, the managers pause.
    onFailure:
      policy.failureAction === 'rollback' && (usesRollbackPolicy || rollbackTarget(service) === undefined)
        ? 'pause'
        : policy.failureAction,
  };
}

function slotStateOf(slot: Slot, { service, nodeOf }: RolloutInput, policy: RolloutPolicy): SlotState {
  const tasks = [slot.current, ...slot.history].filter((task) => task !== undefined);
  const created = tasks.filter(({ specVersion }) => specVersion === service.specVersion);
  const isLost = ({ nodeId }: TaskRow) =>
    nodeId !== undefined && !['ready', 'disconnected'].includes(nodeOf(nodeId)?.status.state ?? '');
  const isHealed = (task: TaskRow) =>
    isRejected(task) && created.some((retry) => isPrepared(retry) || retry.startedAtMs !== undefined);
  const ends = created
    .filter((task) => !isHealed(task))
    .map(({ startedAtMs, endedAtMs }) => startedAtMs ?? endedAtMs);
  const times = ends.filter((atMs) => atMs !== undefined);
  return {
    created,
    // A failed task represents its slot until it is replaced.
    fresh:
      tasks.find((task) => isOnVersion(service, task) && isActive(task)) ??
      (tasks.some((task) => isActive(task)) ? undefined : created.find(hasExited)),
    old: tasks.filter(
      (task) =>
        !isOnVersion(service, task) && (isActive(task) || (task.status.state === 'running' && !isLost(task))),
    ),
    doneAtMs: times.length === 0 ? undefined : Math.min(...times),
    failed: created.findLast(
      (task) => isFailure(task, policy) && !hasSucceeded(service, task) && !isHealed(task),
    ),
  };
}

/** Whether a new task exited before the end of the monitor period. */
function isFailure(task: TaskRow, { monitorNs }: RolloutPolicy): boolean {
  const { startedAtMs, endedAtMs = 0 } = task;
  return hasExited(task) && (startedAtMs === undefined || endedAtMs - startedAtMs <= toMs(monitorNs));
}

/** Whether the slot's task still has to be replaced. */
const isDirty = ({ fresh, old }: SlotState) => fresh === undefined && old.some((task) => isActive(task));

function waitOf(
  slots: readonly SlotState[],
  { service, nowMs }: RolloutInput,
  policy: RolloutPolicy,
): RolloutWait {
  if (service.updateStatus?.state.endsWith('paused') === true) {
    return { kind: 'paused', by: pausedBy(service) };
  }
  if (service.waitingFor !== undefined) {
    const { failure } = service.waitingFor;
    return {
      kind: failure === undefined ? 'dependency' : 'blocked',
      service: (failure ?? service.waitingFor).service,
    };
  }
  if (blockingPreStart(service) !== undefined) {
    return { kind: 'preStart' };
  }
  const starting = slots.filter(
    ({ created, fresh, failed }) =>
      created.length > 0 &&
      failed === undefined &&
      fresh !== undefined &&
      fresh.status.state !== 'running' &&
      !hasSucceeded(service, fresh),
  );
  if (starting.length > 0) {
    return { kind: startStepOf(starting), count: starting.length };
  }
  const isLast = !slots.some(isDirty);
  const busy = slots
    .flatMap((slot) => holdOf(slot, policy, isLast) ?? [])
    .filter(({ untilMs }) => untilMs > nowMs)
    .toSorted((a, b) => a.untilMs - b.untilMs);
  // The last batch is monitored to the end. Before that, each finished slot frees capacity for another.
  const hasCapacity = policy.parallelism === 0 || busy.length < policy.parallelism;
  const next = isLast ? busy.at(-1) : hasCapacity ? undefined : busy[0];
  return next === undefined
    ? { kind: isLast ? 'finishing' : 'next' }
    : { kind: next.kind, leftMs: next.untilMs - nowMs };
}

function startStepOf(starting: readonly SlotState[]): 'preparing' | 'stopping' | 'starting' {
  if (!starting.every(({ fresh, old }) => fresh?.desiredState === 'ready' && old.length > 0)) {
    return 'starting';
  }
  return starting.some(({ old }) => old.some((task) => isActive(task))) ? 'preparing' : 'stopping';
}

interface Hold {
  readonly kind: 'watching' | 'delay';
  readonly untilMs: number;
}

/** Returns until when an updated slot counts against the parallelism, and why. */
function holdOf({ doneAtMs, old }: SlotState, policy: RolloutPolicy, isLast: boolean): Hold | undefined {
  if (doneAtMs === undefined) {
    return undefined;
  }
  const monitorEndMs = doneAtMs + toMs(policy.monitorNs);
  const delayEndMs = doneAtMs + toMs(policy.delayNs);
  const overlapsOld = policy.order === 'start-first' && old.some((task) => isActive(task));
  return isLast || (overlapsOld && monitorEndMs >= delayEndMs)
    ? { kind: 'watching', untilMs: monitorEndMs }
    : { kind: 'delay', untilMs: delayEndMs };
}

function batchOf(slots: readonly SlotState[], { parallelism }: RolloutPolicy): RolloutReport['batch'] {
  const created = slots.filter((slot) => slot.created.length > 0).length;
  const all = created + slots.filter(isDirty).length;
  const of = parallelism === 0 ? 1 : Math.ceil(all / parallelism);
  return of < 2 ? undefined : { at: Math.max(1, Math.ceil(created / parallelism)), of };
}

function minRemainingOf(
  slots: readonly SlotState[],
  wait: RolloutWait,
  policy: RolloutPolicy,
): number | undefined {
  const dirty = slots.filter(isDirty).length;
  if (wait.kind === 'paused' || wait.kind === 'preStart' || 'service' in wait || dirty === 0) {
    return undefined;
  }
  // If no task of the batch is running yet, its full delay is still ahead.
  const isFullBatch = 'count' in wait && wait.count >= policy.parallelism;
  const untilNextMs = 'leftMs' in wait ? wait.leftMs : isFullBatch ? batchIntervalMs(policy) : 0;
  return untilNextMs + minRolloutMs(dirty, policy);
}

/** Returns the task that ended first. */
const firstOf = (tasks: readonly TaskRow[]) =>
  tasks.toSorted((a, b) => (a.endedAtMs ?? 0) - (b.endedAtMs ?? 0))[0];

function failureOf(slots: readonly SlotState[]): RolloutFailure | undefined {
  const failed = slots.flatMap((slot) => slot.failed ?? []);
  const first = firstOf(failed);
  return first === undefined ? undefined : { first, count: failed.length };
}

/** Whether new tasks have failed. The tasks themselves may have left the task history since the update paused. */
export function hasFailed({ failure, wait }: RolloutReport): boolean {
  return failure !== undefined || (wait?.kind === 'paused' && wait.by === undefined);
}
