import { effectiveUpdateConfig } from '@skep/model/defaults';
import {
  failedSlots,
  isActive,
  isOnVersion,
  mayComplete,
  pausedBy,
  slotsOf,
  taskStateAt,
  type NodeLookup,
  type Slot,
} from '@skep/reasons';

import { leastRolloutMs, paceMs, type RolloutPolicy } from '../../live/rollout-time.ts';
import type { ServiceRow, TaskRow } from '../../live/rows.ts';

/** What a rollout waits for now. */
export type RolloutWait =
  /** New tasks that do not run yet. */
  | { readonly kind: 'starting'; readonly count: number }
  /** Old tasks that have to end before those in their place start. */
  | { readonly kind: 'stopping'; readonly count: number }
  /** New tasks run, and are watched before it goes on or is done. */
  | { readonly kind: 'watching'; readonly leftMs: number }
  /** The pause between two batches. */
  | { readonly kind: 'delay'; readonly leftMs: number }
  /** Nothing but the managers, who replace the next or say that it is done. */
  | { readonly kind: 'next' | 'finishing' }
  /** Another service has to be ready first, or has failed. */
  | { readonly kind: 'dependency' | 'blocked'; readonly service: string }
  | { readonly kind: 'paused'; readonly by: string | undefined };

export interface RolloutFailure {
  /** The first task that failed, as far as it is kept. */
  readonly first: TaskRow;
  /** Places in which one did. */
  readonly count: number;
}

export interface RolloutReport {
  readonly isBack: boolean;
  /** The managers went back because the new version failed: nobody asked for it. */
  readonly isAutomatic: boolean;
  readonly isOver: boolean;
  readonly policy: RolloutPolicy;
  /** Tasks of the wanted version and those that have to go, both in the order of their places. */
  readonly fresh: readonly TaskRow[];
  readonly old: readonly TaskRow[];
  /** Fresh ones that run and are healthy. */
  readonly done: number;
  /** Absent where everything is replaced in one go. */
  readonly batch: { readonly at: number; readonly of: number } | undefined;
  readonly wait: RolloutWait | undefined;
  /** It cannot end sooner than after this long; absent where `wait` says it all. */
  readonly leastLeftMs: number | undefined;
  /** What fails in it, while it runs or when it has ended so. */
  readonly failure: RolloutFailure | undefined;
  /** In how many places new tasks may fail before the policy acts. */
  readonly allowed: number;
  /** What managers do when more fail. */
  readonly onFailure: RolloutPolicy['failureAction'];
  /** What failed in the version that the managers left by themselves. */
  readonly cause: RolloutFailure | undefined;
}

export interface RolloutFacts {
  readonly service: ServiceRow;
  /** All tasks of the service, ended ones too. */
  readonly tasks: readonly TaskRow[];
  /** How many tasks the service should have. */
  readonly desired: number;
  readonly nodeOf: NodeLookup;
  readonly nowMs: number;
}

/** One place of the service, as the rollout sees it. */
interface Place {
  /** What this rollout has made there, the newest first. */
  readonly made: readonly TaskRow[];
  readonly fresh: TaskRow | undefined;
  readonly old: readonly TaskRow[];
  /** When it was known what becomes of the first new task. */
  readonly doneAtMs: number | undefined;
  /** The first new task that failed. */
  readonly failed: TaskRow | undefined;
}

const hasEndedByItself = ({ status: { state } }: TaskRow) =>
  state === 'failed' || state === 'rejected' || state === 'complete';

/** A one-shot task that exited with code 0. */
const hasSucceeded = (service: ServiceRow, task: TaskRow) =>
  task.status.state === 'complete' && mayComplete(service);

const toMs = (nanoseconds: number) => nanoseconds / 1e6;

/**
 * What can be said of the rollout of a service from what the console knows live. Managers decide by the same facts
 * (`update-plan.ts` of the orchestrator); undefined when the service has had no rollout.
 */
export function rolloutReport(facts: RolloutFacts): RolloutReport | undefined {
  const { service, tasks } = facts;
  const { updateStatus, spec } = service;
  if (updateStatus === undefined) {
    return undefined;
  }
  const { state } = updateStatus;
  const isBack = state.startsWith('rollback');
  const isOver = state === 'completed' || state === 'rollback_completed';
  const isAutomatic = isBack && service.previousSpec === undefined;
  const policy = effectiveUpdateConfig(isBack ? spec.rollback : spec.update);
  const places = slotsOf(tasks).map((slot) => placeOf(slot, facts, policy));
  const wait = isOver ? undefined : waitOf(places, facts, policy);
  const fresh = places.flatMap((place) => place.fresh ?? []);
  return {
    isBack,
    isAutomatic,
    isOver,
    policy,
    fresh,
    old: places.flatMap(({ old }) => old),
    done: fresh.filter(
      (task) =>
        hasSucceeded(service, task) ||
        (isActive(task) && taskStateAt(task, undefined, facts.nowMs).family === 'ok'),
    ).length,
    batch: isOver ? undefined : batchOf(places, policy),
    wait,
    leastLeftMs: wait === undefined ? undefined : leastLeftOf(places, wait, policy),
    failure: isOver && failedSlots(service) === 0 ? undefined : failureOf(places),
    allowed: Math.floor((policy.maxFailurePerMille * facts.desired) / 1000),
    // Where there is no way back, they stop.
    onFailure:
      policy.failureAction === 'rollback' && (isBack || service.previousSpec === undefined)
        ? 'pause'
        : policy.failureAction,
    cause: isAutomatic ? causeOf(facts) : undefined,
  };
}

function placeOf(slot: Slot, { service, nodeOf }: RolloutFacts, policy: RolloutPolicy): Place {
  const tasks = [slot.current, ...slot.history].filter((task) => task !== undefined);
  const made = tasks.filter(({ specVersion }) => specVersion === service.specVersion);
  const isLost = ({ nodeId }: TaskRow) => nodeId !== undefined && nodeOf(nodeId)?.status.state !== 'ready';
  const ends = made.map(({ startedAtMs, endedAtMs }) => startedAtMs ?? endedAtMs);
  const known = ends.filter((atMs) => atMs !== undefined);
  return {
    made,
    // One that failed and is not followed by another stands for its place.
    fresh:
      tasks.find((task) => isOnVersion(service, task) && isActive(task)) ??
      (tasks.some((task) => isActive(task)) ? undefined : made.find(hasEndedByItself)),
    old: tasks.filter(
      (task) =>
        !isOnVersion(service, task) && (isActive(task) || (task.status.state === 'running' && !isLost(task))),
    ),
    doneAtMs: known.length === 0 ? undefined : Math.min(...known),
    failed: made.findLast((task) => isFailure(task, policy) && !hasSucceeded(service, task)),
  };
}

/** A new task that ended by itself before it had run for the monitor period. */
function isFailure(task: TaskRow, { monitorNs }: RolloutPolicy): boolean {
  const { startedAtMs, endedAtMs = 0 } = task;
  return hasEndedByItself(task) && (startedAtMs === undefined || endedAtMs - startedAtMs <= toMs(monitorNs));
}

/** Still to be replaced. */
const isDirty = ({ fresh, old }: Place) => fresh === undefined && old.some((task) => isActive(task));

function waitOf(
  places: readonly Place[],
  { service, nowMs }: RolloutFacts,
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
  const rising = places.filter(
    ({ made, fresh, failed }) =>
      made.length > 0 &&
      failed === undefined &&
      fresh !== undefined &&
      fresh.status.state !== 'running' &&
      !hasSucceeded(service, fresh),
  );
  if (rising.length > 0) {
    const isHeld = ({ fresh, old }: Place) => fresh?.desiredState === 'ready' && old.length > 0;
    return { kind: rising.every(isHeld) ? 'stopping' : 'starting', count: rising.length };
  }
  const isLast = !places.some(isDirty);
  const busy = places
    .flatMap((place) => turnOf(place, policy, isLast) ?? [])
    .filter(({ untilMs }) => untilMs > nowMs)
    .toSorted((a, b) => a.untilMs - b.untilMs);
  // The last ones are waited for to the end; before that, each that is done makes room for another.
  const hasRoom = policy.parallelism === 0 || busy.length < policy.parallelism;
  const next = isLast ? busy.at(-1) : hasRoom ? undefined : busy[0];
  return next === undefined
    ? { kind: isLast ? 'finishing' : 'next' }
    : { kind: next.kind, leftMs: next.untilMs - nowMs };
}

interface Turn {
  readonly kind: 'watching' | 'delay';
  readonly untilMs: number;
}

/** Until when a place that has its new task counts among those being replaced, and why. */
function turnOf({ doneAtMs, old }: Place, policy: RolloutPolicy, isLast: boolean): Turn | undefined {
  if (doneAtMs === undefined) {
    return undefined;
  }
  const watchedAtMs = doneAtMs + toMs(policy.monitorNs);
  const delayedAtMs = doneAtMs + toMs(policy.delayNs);
  const isBesideOld = policy.order === 'start-first' && old.some((task) => isActive(task));
  return isLast || (isBesideOld && watchedAtMs >= delayedAtMs)
    ? { kind: 'watching', untilMs: watchedAtMs }
    : { kind: 'delay', untilMs: delayedAtMs };
}

function batchOf(places: readonly Place[], { parallelism }: RolloutPolicy): RolloutReport['batch'] {
  const made = places.filter((place) => place.made.length > 0).length;
  const all = made + places.filter(isDirty).length;
  const of = parallelism === 0 ? 1 : Math.ceil(all / parallelism);
  return of < 2 ? undefined : { at: Math.max(1, Math.ceil(made / parallelism)), of };
}

function leastLeftOf(places: readonly Place[], wait: RolloutWait, policy: RolloutPolicy): number | undefined {
  const dirty = places.filter(isDirty).length;
  if (wait.kind === 'paused' || 'service' in wait || dirty === 0) {
    return undefined;
  }
  // A batch of which nothing runs yet has all of its pause before it.
  const isWholeBatch = 'count' in wait && wait.count >= policy.parallelism;
  const untilNextMs = 'leftMs' in wait ? wait.leftMs : isWholeBatch ? paceMs(policy) : 0;
  return untilNextMs + leastRolloutMs(dirty, policy);
}

/** The first to fail of `tasks`, by when it ended. */
const firstOf = (tasks: readonly TaskRow[]) =>
  tasks.toSorted((a, b) => (a.endedAtMs ?? 0) - (b.endedAtMs ?? 0))[0];

function failureOf(places: readonly Place[]): RolloutFailure | undefined {
  const failed = places.flatMap((place) => place.failed ?? []);
  const first = firstOf(failed);
  return first === undefined ? undefined : { first, count: failed.length };
}

function causeOf({ service, tasks }: RolloutFacts): RolloutFailure | undefined {
  const failed = tasks.filter(
    (task) => task.specVersion === service.previousSpecVersion && hasEndedByItself(task),
  );
  const first = firstOf(failed);
  const places = new Set(failed.map(({ slot, nodeId }) => (slot > 0 ? slot : nodeId)));
  return first === undefined ? undefined : { first, count: places.size };
}
