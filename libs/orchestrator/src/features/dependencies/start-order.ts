import { isDeepEqual } from '@skep/kernel';
import {
  isRollbackRollout,
  hasExited,
  isEstablished,
  isLostTask,
  isUpdatePaused,
  isUpdateUnfinished,
  rollbackTarget,
  startAfterOf,
  isRunSkipped,
  blockingPreStart,
  sidecarTargetOf,
  type DependencyWait,
  type Service,
  type StartAfter,
  type Task,
} from '@skep/model';
import { CRASH_LOOP_COUNT_FAILED, crashLoopOf } from '@skep/model/crash-loop';
import { passesReadiness } from '@skep/model/readiness-check';
import { runsInProgress } from '@skep/model/schedule-labels';
import type { ReadTx, WriteTx } from '@skep/store';

import { runsOnce, withRunRevision } from '../../core/revisions/revisions.ts';
import { needsUnfinishedRun } from '../../core/revisions/skipped-run.ts';
import type { Hold } from '../../core/slots/task-plan.ts';
import { isGlobal } from '../../core/tasks/claims.ts';
import { hasSucceeded, isReplaceable } from '../../core/tasks/restart-policy.ts';
import { targetServiceOf } from '../../core/tasks/sidecars.ts';
import {
  isAlive,
  isRunning,
  isActive,
  slotsByNode,
  slotsByNumber,
  predatesStop,
} from '../../core/tasks/slot.ts';
import { isTaskCurrent } from '../../core/tasks/spec-change.ts';

/** Limits the search for a failure in a chain. Services closer to the failure still find it. */
const VISITED_MAX = 64;

type Failure = NonNullable<DependencyWait['failure']>;

interface Search {
  readonly tx: ReadTx;
  readonly nowMs: number;
  readonly originId: string;
  readonly visited: Set<string>;
}

/**
 * Returns the dependency that blocks a service, preferring one that has failed. A service waits at its first start and
 * at each change, but only until a task of the current version has started, so that replacements are never blocked. The
 * result is derived from the store each time, so the service continues as soon as the dependency recovers.
 */
export function blockingDependency(tx: ReadTx, service: Service, nowMs: number): DependencyWait | undefined {
  const target = sidecarTargetOf(service.spec.task);
  if (
    target !== undefined &&
    service.pendingDelete !== true &&
    targetServiceOf(tx, service.spec) === undefined
  ) {
    return { service: target };
  }
  return service.pendingDelete === true || startAfterOf(withRunRevision(service).spec.labels).length === 0
    ? undefined
    : findWait(withRunRevision(service), { tx, nowMs, originId: service.id, visited: new Set() });
}

function findWait(service: Service, search: Search): DependencyWait | undefined {
  const { tx } = search;
  let first: DependencyWait | undefined;
  // A sidecar waits for its target on the node, task by task.
  const target = sidecarTargetOf(service.spec.task);
  const conditions = pendingConditions(tx, service).filter((each) => each.service !== target);
  for (const { service: name, condition } of conditions) {
    const dependency = tx.byName('service', name);
    // A service that does not exist, is stopped, has no replicas or runs on a schedule is not waited for.
    if (dependency === undefined || isOff(dependency) || dependency.schedule !== undefined) {
      continue;
    }
    // A scheduled job has no rollout to hold back, and a rollback must not block all of its later runs.
    if (service.schedule === undefined && wasRolledBackSince(dependency, service)) {
      return { service: name, failure: { service: name, cause: 'rolledBack' } };
    }
    const slots = currentSlots(tx, dependency);
    if (
      isRunSkipped(dependency) ||
      isMet(dependency, condition, slots) ||
      servesScheduledJob(tx, dependency, service) ||
      needsSidecars(tx, dependency, slots)
    ) {
      continue;
    }
    const failure = failureOf(dependency, { condition, slots }, search);
    if (failure !== undefined) {
      return { service: name, failure };
    }
    first ??= { service: name };
  }
  return first;
}

/** A scheduled job that is older than the current revision of its dependency needs only the good one before it. */
function servesScheduledJob(tx: ReadTx, dependency: Service, job: Service): boolean {
  if (job.schedule === undefined || job.specVersion >= dependency.specVersion) {
    return false;
  }
  return runsOnce(tx, dependency)
    ? rollbackTarget(dependency) !== undefined
    : tx.hasTask(dependency.id, (task) => isRunning(task) && passesReadiness(task));
}

/** Returns a running task that ends the wait of its service for dependencies, for as long as it is unchanged. */
export const startedTaskOf = (service: Service, tasks: readonly Task[]): Task | undefined =>
  tasks.find(
    (task) => isActive(task) && isRunning(task) && hasStarted(service, task) && !predatesStop(service, task),
  );

/** Returns the conditions that a service has to wait for now. */
function pendingConditions(tx: ReadTx, service: Service): StartAfter[] {
  if (
    isOff(service) ||
    service.sleeping !== undefined ||
    isRunSkipped(service) ||
    isBetweenRuns(service) ||
    hasRollbackSince(service, service.resumedAtMs)
  ) {
    return [];
  }
  const tasks = tx.tasksByService(service.id);
  const started = tasks.filter((task) => hasStarted(service, task));
  const isResuming =
    started.length > 0 &&
    started.every((task) => predatesStop(service, task)) &&
    tasks.some((task) => isActive(task) || task.isInterrupted === true);
  if (started.length > 0 && !isResuming) {
    return [];
  }
  return isResuming || hasRollbackSince(service)
    ? conditionsAfterStop(tx, service)
    : startAfterOf(service.spec.labels);
}

/**
 * A completed job does not run again when its stack starts, so its dependents take over its conditions. A revision that has
 * served waits only for a job that has changed since: an earlier run may belong to a release that was rolled back.
 */
function conditionsAfterStop(tx: ReadTx, service: Service): StartAfter[] {
  const conditions = startAfterOf(service.spec.labels);
  const visited = new Set([service.spec.name]);
  for (const { service: name, condition } of conditions) {
    if (condition === 'completed' && !visited.has(name)) {
      visited.add(name);
      conditions.push(...startAfterOf(tx.byName('service', name)?.spec.labels));
    }
  }
  const isNewJob = (job: Service | undefined): boolean =>
    job !== undefined &&
    !hasRollbackSince(service) &&
    !isRunSkipped(job) &&
    job.specVersion > service.specVersion;
  return conditions.filter(
    ({ service: name, condition }) => condition !== 'completed' || isNewJob(tx.byName('service', name)),
  );
}

export const isOff = ({ spec: { mode }, stopped }: Service): boolean =>
  stopped !== undefined || (mode.type === 'replicated' && mode.replicas === 0);

const hasRollbackSince = ({ updateStatus }: Service, sinceMs = 0): boolean =>
  updateStatus !== undefined && isRollbackRollout({ updateStatus }) && updateStatus.startedAtMs >= sinceMs;

export const isBetweenRuns = ({ schedule }: Service): boolean =>
  schedule !== undefined && runsInProgress(schedule).length === 0;

/** Each run of a scheduled job waits for its dependencies. */
function hasStarted(service: Service, task: Task): boolean {
  if (
    service.schedule === undefined
      ? task.specVersion === service.specVersion
      : task.jobIteration === service.jobIteration
  ) {
    return task.startedAtMs !== undefined || task.status.state === 'complete';
  }
  // Reverting to the spec that still runs replaces nothing, and its restarts do not wait either.
  const hasRun =
    !isUpdateUnfinished(service) && !hasSucceeded(service, task) && task.startedAtMs !== undefined;
  return (
    service.jobIteration === undefined &&
    (hasRun ||
      (isEstablished(service) && isUpdateUnfinished(service)) ||
      (isActive(task) && isRunning(task))) &&
    isTaskCurrent(service, task)
  );
}

/** Only an automatic rollback drops the previous spec. Spec versions follow the log, so they order changes of different services. */
function wasRolledBackSince(dependency: Service, dependent: Service): boolean {
  return (
    needsUnfinishedRun(dependent, dependency) ||
    (hasRollbackSince(dependency, dependent.resumedAtMs) &&
      dependency.updateStatus?.isRevisionRollback !== true &&
      dependency.previousSpec === undefined &&
      dependency.specVersion > dependent.specVersion)
  );
}

/** The tasks of one slot that have the current spec, newest first. */
type Attempts = readonly Task[];

/** Older tasks with the same spec count only while they are wanted or the newest: a rollback runs a one-shot again. */
function currentSlots(tx: ReadTx, service: Service): Attempts[] {
  const tasks = tx
    .tasksByService(service.id)
    .filter(
      (task) => task.desiredState !== 'remove' && (task.jobIteration ?? 0) === (service.jobIteration ?? 0),
    )
    .filter((task) => !predatesStop(service, task) || hasSucceeded(service, task));
  const counts = (task: Task, index: number): boolean =>
    task.specVersion === service.specVersion ||
    ((index === 0 || isActive(task)) && isTaskCurrent(service, task));
  return (isGlobal(service) ? slotsByNode(tasks) : slotsByNumber(tasks))
    .map((slot) => slot.tasks.filter(counts))
    .filter((attempts) => attempts.length > 0);
}

const isComplete = ({ status }: Task): boolean => status.state === 'complete';

function isMet(service: Service, condition: StartAfter['condition'], slots: readonly Attempts[]): boolean {
  const tasks = slots.flat();
  if (condition !== 'completed') {
    // A task with a health check runs once it is healthy.
    return tasks.some((task) => (isRunning(task) && passesReadiness(task)) || isComplete(task));
  }
  const { mode } = service.spec;
  const required = mode.type === 'replicated-job' ? mode.totalCompletions : 1;
  const isUnfinished =
    mode.type === 'global-job' && (tasks.some(isAlive) || slots.some((slot) => hasGivenUp(service, slot)));
  return tasks.filter(isComplete).length >= required && !isUnfinished;
}

/** Whether a healthy task lacks only what a sidecar provides, while that sidecar waits for a service that may wait for it. */
function needsSidecars(tx: ReadTx, { spec }: Service, slots: readonly Attempts[]): boolean {
  const isWaiting = ({ status }: Task): boolean =>
    status.state === 'starting' &&
    ['start.listen', 'start.sidecar', 'run.readiness'].includes(status.reason?.code ?? '');
  return (
    tx.sidecarsOf(spec.name).some(({ waitingFor }) => waitingFor !== undefined) &&
    slots.flat().some(isWaiting)
  );
}

/** A replacement is created in the same transaction that retires a task, so a retired newest task is final. */
function hasGivenUp(service: Service, attempts: Attempts): boolean {
  const [latest] = attempts;
  if (
    latest === undefined ||
    attempts.some((task) => isActive(task) || isLostTask(task) || isComplete(task))
  ) {
    return false;
  }
  return hasExited(latest) || (!isGlobal(service) && !isReplaceable(service));
}

function failureOf(
  dependency: Service,
  wait: { readonly condition: StartAfter['condition']; readonly slots: readonly Attempts[] },
  search: Search,
): Failure | undefined {
  const { id, spec } = dependency;
  const cause = id === search.originId ? 'cycle' : directFailure(dependency, wait, search.nowMs);
  if (cause !== undefined) {
    return { service: spec.name, cause };
  }
  if (search.visited.has(id) || search.visited.size >= VISITED_MAX) {
    return undefined;
  }
  search.visited.add(id);
  return findWait(dependency, search)?.failure;
}

function directFailure(
  service: Service,
  { condition, slots }: { readonly condition: StartAfter['condition']; readonly slots: readonly Attempts[] },
  nowMs: number,
): Failure['cause'] | undefined {
  if (blockingPreStart(service)?.state === 'failed') {
    return 'failed';
  }
  // One healthy task is enough, but a job needs all of its completions.
  const needsAll = condition === 'completed' && service.jobIteration !== undefined;
  const holds = (test: (attempts: Attempts) => boolean): boolean =>
    needsAll ? slots.some(test) : slots.length > 0 && slots.every(test);
  if (holds((attempts) => attempts.some(({ status }) => status.reason?.code === 'run.health'))) {
    return 'unhealthy';
  }
  const isPaused = isUpdatePaused(service);
  if (holds((attempts) => hasGivenUp(service, attempts) || (isPaused && attempts.some(hasExited)))) {
    return 'failed';
  }
  const isLooping = ([latest = {}]: readonly Pick<Task, 'loop'>[]): boolean =>
    (crashLoopOf(latest, nowMs)?.count ?? 0) >= CRASH_LOOP_COUNT_FAILED;
  if (!holds(isLooping)) {
    return undefined;
  }
  return holds((attempts) => attempts.find(hasExited)?.status.state === 'rejected') ? 'failed' : 'looping';
}

/** Stores what a service waits for, so that clients and alerts can report it, and records an event for a new failure. */
export function recordWait(tx: WriteTx, service: Service, wait: DependencyWait | undefined): void {
  if (isDeepEqual(service.waitingFor, wait)) {
    return;
  }
  const { id, spec, specVersion } = service;
  tx.patch('service', id, { waitingFor: wait }, { when: { specVersion } });
  if (wait?.failure !== undefined && wait.failure.service !== service.waitingFor?.failure?.service) {
    tx.record({
      type: 'event',
      atMs: tx.nowMs,
      action: 'rollout.blocked',
      severity: 'error',
      target: { kind: 'service', id, name: spec.name },
      message: `${spec.name} is blocked: its dependency ${wait.failure.service} failed`,
      attributes: { dependency: wait.failure.service, cause: wait.failure.cause },
    });
  }
}

export function dependencyHold(tx: ReadTx, { service }: DependencyWait): Hold {
  const dependency = tx.byName('service', service);
  return {
    reason: { code: 'sched.after', params: { service } },
    subject: service,
    problem: dependency && (blockingPreStart(dependency)?.message ?? taskErrorOf(tx, dependency)),
  };
}

/** Returns the latest error of a slot that has yet to start. */
function taskErrorOf(tx: ReadTx, service: Service): string | undefined {
  return currentSlots(tx, service)
    .filter((attempts) => !attempts.some((task) => isRunning(task) || isComplete(task)))
    .flat()
    .find(({ status }) => status.err !== undefined)?.status.err;
}
