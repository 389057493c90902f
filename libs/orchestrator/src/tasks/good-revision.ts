import { defined, isDeepEqual } from '@skep/kernel';
import {
  DATA_SOURCES_LABEL,
  FILE_DIGEST_LABEL,
  effectiveRestartPolicy,
  effectiveUpdateConfig,
  hasExited,
  isSameSpec,
  isUpdatePaused,
  isUpdateUnfinished,
  liveSpecs,
  rollbackTarget,
  isRunSkipped,
  blockingPreStart,
  type GoodRevision,
  type Service,
  type ServiceSpec,
  type Task,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { hasSucceeded } from './restart-policy.ts';
import { isMigration, runStateOf } from './skipped-run.ts';
import { isActive, isRunning } from './slot.ts';
import { isTaskCurrent, specChange } from './spec-change.ts';

/** The fields of a service that record which revisions served. A field that must be removed is undefined. */
export type RevisionFields = Pick<Service, 'lastGood' | 'priorGood' | 'isPreviousUnserved'>;

const fallbacks = new WeakMap<Service, Service>();

/** Returns the service at its last good revision, while a different revision has yet to prove itself. */
export function fallbackOf(service: Service): Service | undefined {
  const { lastGood } = service;
  if (lastGood === undefined || lastGood.specVersion === service.specVersion) {
    return undefined;
  }
  const fallback = fallbacks.get(service) ?? {
    ...service,
    ...lastGood,
    lastGood: undefined,
    updateStatus: undefined,
  };
  fallbacks.set(service, fallback);
  return fallback;
}

/** Whether a scheduled job runs its last good revision, because the release of its stack is not good. */
export const isHeldJob = (service: Service): boolean =>
  service.schedule !== undefined && fallbackOf(service) !== undefined;

/** Returns a service with the revision that its new runs get. Only a held job differs from the stored service. */
export const withRunRevision = (service: Service): Service =>
  (service.schedule && fallbackOf(service)) ?? service;

/** Whether the current revision has failed, so that every task that starts must be of the last good one. */
export function hasReleaseFailed(service: Service): boolean {
  const isFailed =
    service.waitingFor?.failure !== undefined ||
    (isUpdatePaused(service) &&
      (service.updateStatus?.pausedBy === undefined || service.updateStatus.failure !== undefined));
  return isFailed && fallbackOf(service) !== undefined;
}

/** Returns the specs whose ports nothing else may take. A port can move during an update, but not after its failure. */
export const specsHoldingPorts = (service: Service): ServiceSpec[] =>
  hasReleaseFailed(service) ? liveSpecs(service) : [service.spec];

export const hasSamePlacement = (a: ServiceSpec, b: ServiceSpec): boolean =>
  isDeepEqual(a.task.placement?.constraints ?? [], b.task.placement?.constraints ?? []) &&
  (a.task.placement?.maxReplicasPerNode ?? 0) === (b.task.placement?.maxReplicasPerNode ?? 0);

/** Whether a service runs to completion. An earlier revision of it, such as a migration, must never start automatically. */
export function runsOnce(tx: ReadTx, service: Service): boolean {
  const { task } = service.spec;
  if (service.jobIteration !== undefined || effectiveRestartPolicy(task.restart).condition === 'any') {
    return service.jobIteration !== undefined;
  }
  const hasFinished = service.lastGood === undefined && !tx.hasTask(service.id, isRunning);
  return (
    (hasFinished && tx.hasTask(service.id, (each) => hasSucceeded(service, each))) ||
    isRunSkipped(service) ||
    isMigration(tx, service)
  );
}

/** A task that follows an exit must outlast the monitor period, because a crash loop also has running tasks. */
function hasServed({ spec }: Service, task: Task, nowMs: number): boolean {
  if (task.startedAtMs === undefined) {
    return false;
  }
  // This is negative if the clock of an earlier leader was ahead.
  const ranMs = (task.endedAtMs ?? nowMs) - task.startedAtMs;
  return (
    ranMs > effectiveUpdateConfig(spec.update).monitorNs / 1e6 ||
    (task.loop === undefined && !hasExited(task))
  );
}

/** Whether the current revision has served. Undefined if nothing is known yet, as for a service without tasks. */
function hasRevisionServed(tx: WriteTx, service: Service): boolean | undefined {
  if (service.priorGood !== undefined || service.lastGood?.specVersion === service.specVersion) {
    return true;
  }
  if (hasReleaseFailed(service) || blockingPreStart(service) !== undefined) {
    return false;
  }
  if (service.lastGood !== undefined) {
    return tx.hasTask(
      service.id,
      (task) => task.specVersion === service.specVersion && hasServed(service, task, tx.nowMs),
    );
  }
  if (tx.hasTask(service.id, (task) => isTaskCurrent(service, task) && hasServed(service, task, tx.nowMs))) {
    return true;
  }
  const hasProblem = (task: Task): boolean => hasExited(task) && isTaskCurrent(service, task);
  return service.waitingFor !== undefined || tx.hasTask(service.id, hasProblem) ? false : undefined;
}

/** Returns the revision that keeps serving if the service's tasks are replaced now. */
export function servingRevision(tx: WriteTx, service: Service): GoodRevision | undefined {
  const { spec, specVersion, lastGood } = service;
  if (runsOnce(tx, service)) {
    return undefined;
  }
  return lastGood ?? (hasRevisionServed(tx, service) === true ? { spec, specVersion } : undefined);
}

/** Returns the record of good revisions after `next` has replaced the current revision. */
export function revisionFields(tx: WriteTx, service: Service, next: GoodRevision): RevisionFields {
  const none = { lastGood: undefined, priorGood: undefined, isPreviousUnserved: undefined };

  if (runsOnce(tx, service)) {
    return isMigration(tx, service) ? { ...none, ...completedRevision(tx, service) } : none;
  }
  const { spec, specVersion, lastGood } = service;
  const isServed = hasRevisionServed(tx, service);
  const isPreviousUnserved = isServed === false ? true : undefined;
  const current = isServed === true ? { spec, specVersion } : undefined;
  if (next.specVersion !== specVersion) {
    return { ...none, isPreviousUnserved, lastGood: following(lastGood ?? current, next) };
  }
  const isScale = isSameRelease(spec, next.spec);
  const scaled = (revision: GoodRevision | undefined): GoodRevision | undefined =>
    revision && (isScale ? { ...revision, spec: { ...revision.spec, mode: next.spec.mode } } : revision);
  if (lastGood !== undefined) {
    return { ...none, isPreviousUnserved, lastGood: following(scaled(lastGood), next) };
  }
  return { ...none, priorGood: current && isScale ? scaled(priorRelease(service)) : current };
}

/** A migration rolls back to its last revision that completed. */
function completedRevision(tx: ReadTx, service: Service): RevisionFields {
  const { spec, specVersion, priorGood } = service;
  return runStateOf(tx, service) === 'complete'
    ? { priorGood: { spec, specVersion } }
    : { priorGood, isPreviousUnserved: true };
}

/** A revision with the same tasks as the good one is good too. This is the case in a rollback. */
export function following(good: GoodRevision | undefined, next: GoodRevision): GoodRevision | undefined {
  const isSame =
    good !== undefined &&
    specChange(good.spec, next.spec) !== 'replace' &&
    hasSamePlacement(good.spec, next.spec);
  return isSame ? next : good;
}

/** Whether two specs differ at most in their replica count. */
export function isSameRelease(a: ServiceSpec, b: ServiceSpec): boolean {
  const release = (spec: ServiceSpec): ServiceSpec => ({
    ...spec,
    mode: a.mode,
    labels: { ...spec.labels, [FILE_DIGEST_LABEL]: '', [DATA_SOURCES_LABEL]: '' },
  });
  return isSameSpec(release(a), release(b));
}

/** Returns the target of a rollback, unless it differs only in its replica count. */
function priorRelease(service: Service): GoodRevision | undefined {
  const target = rollbackTarget(service);
  return target === undefined || isSameRelease(target.spec, service.spec) ? undefined : target;
}

/** Returns the changes for a current revision that has proved itself. */
export function provenFields({ lastGood, specVersion }: Service): RevisionFields {
  return { lastGood: undefined, priorGood: lastGood?.specVersion === specVersion ? undefined : lastGood };
}

/**
 * Derives the last good revision from the old tasks of an unfinished update that has none, because those tasks
 * started only after the update began. It searches only `slots` if they are given. Returns the service.
 */
export function recoverLastGood(tx: WriteTx, service: Service, slots?: readonly string[]): Service {
  if (service.lastGood !== undefined || !isUpdateUnfinished(service) || isRollback(service)) {
    return service;
  }
  const tasks = slots?.flatMap((slot) => tx.tasksBySlot(service.id, slot)) ?? tx.tasksByService(service.id);
  const [task] = tasks
    .filter((each) => isActive(each) && isRunning(each) && !isTaskCurrent(service, each))
    .filter((each) => hasServed(service, each, tx.nowMs))
    .sort((a, b) => a.specVersion - b.specVersion);
  if (task === undefined || runsOnce(tx, service)) {
    return service;
  }
  const { previousSpec = service.spec, specVersion } = service;
  const spec = [
    previousSpec,
    defined<ServiceSpec>({ ...previousSpec, task: task.spec, labels: task.labels }),
  ].find((each) => isTaskCurrent({ ...service, spec: each }, task));
  const lastGood = spec && { spec, specVersion: task.specVersion };
  return lastGood === undefined
    ? service
    : tx.patch('service', service.id, { lastGood, priorGood: undefined }, { when: { specVersion } });
}

const isRollback = ({ updateStatus }: Service): boolean =>
  updateStatus?.state.startsWith('rollback') === true;
