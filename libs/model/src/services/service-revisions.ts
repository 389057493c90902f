import type { GoodRevision, Revision, Service, ServiceSpec } from './service.ts';

type Revisions = Pick<Service, 'spec' | 'previousSpec' | 'lastGood' | 'priorGood'>;

type States = Pick<Service, 'specVersion' | 'revisions'>;

/** Returns the record of a revision, by default of the current one. */
export function revisionOf(service: States, specVersion: number = service.specVersion): Revision {
  return (
    service.revisions?.find((each) => each.specVersion === specVersion) ?? { specVersion, state: 'candidate' }
  );
}

/** Whether the current revision is the one to fall back on: it is good, or it has served and none before it has. */
export function isEstablished(service: States & Pick<Service, 'lastGood'>): boolean {
  const { state, hasServed } = revisionOf(service);
  return state === 'good' || (state === 'candidate' && hasServed === true && service.lastGood === undefined);
}

/** Whether the current revision has failed, so that every task that starts must be of the last good one. */
export const hasReleaseFailed = (service: States & Pick<Service, 'lastGood'>): boolean =>
  service.lastGood !== undefined && revisionOf(service).state === 'failed';

/** Returns the specs with which a service can start tasks now, the current one first. */
export function liveSpecs({ spec, lastGood }: Revisions): ServiceSpec[] {
  return lastGood === undefined ? [spec] : [spec, lastGood.spec];
}

/** Returns the live specs and those that a rollback can restore. Nothing that they refer to may be pruned. */
export function retainedSpecs(service: Revisions): ServiceSpec[] {
  const earlier = [service.previousSpec, service.priorGood?.spec];
  return [...liveSpecs(service), ...earlier.filter((spec) => spec !== undefined)];
}

/** Returns the service with the revision whose settings apply to a task: the last good one, unless the task is newer. */
export function serviceOfTask(service: Service, task: { readonly specVersion?: number }): Service {
  const { lastGood } = service;
  return lastGood !== undefined && task.specVersion !== undefined && task.specVersion <= lastGood.specVersion
    ? { ...service, ...lastGood }
    : service;
}

export interface RetainedRevision extends GoodRevision {
  readonly role: 'current' | 'good' | 'previous';
}

/**
 * Returns the revisions that the cluster state holds, newest first. They need no history database. Specs that differ
 * only by an in-place change have one version, and count once.
 */
export function retainedRevisions(service: Service): RetainedRevision[] {
  const { spec, specVersion, previousSpec, previousSpecVersion = 0, lastGood, priorGood } = service;
  const all: (RetainedRevision | undefined)[] = [
    { spec, specVersion, role: 'current' },
    lastGood && { ...lastGood, role: 'good' },
    priorGood && { ...priorGood, role: 'good' },
    previousSpec && { spec: previousSpec, specVersion: previousSpecVersion, role: 'previous' },
  ];
  return all
    .filter((each) => each !== undefined)
    .sort((a, b) => b.specVersion - a.specVersion)
    .filter((each, index, sorted) => each.specVersion !== sorted[index - 1]?.specVersion);
}

type History = States & Pick<Service, 'previousSpec' | 'previousSpecVersion' | 'lastGood' | 'priorGood'>;

/** A candidate that has not served is restored only if no revision before it is known to be better. */
function isRestorable(service: States, specVersion: number): boolean {
  const { state, hasServed, wasWaiting } = revisionOf(service, specVersion);
  const isBetter = (other: Revision): boolean =>
    other.specVersion < specVersion && (other.state === 'good' || other.hasServed === true);
  return state === 'candidate'
    ? (hasServed ?? !(wasWaiting ?? service.revisions?.some(isBetter) ?? false))
    : state === 'good';
}

/**
 * Returns the revision that a rollback restores: the newest earlier one that served. Scaling is not a revision here,
 * except with `previous`, which prefers the spec before the last change, as Docker does.
 */
export function rollbackTarget(service: History, to: 'good' | 'previous' = 'good'): GoodRevision | undefined {
  const { lastGood, priorGood, previousSpec: spec, previousSpecVersion: specVersion = 0 } = service;
  const good = lastGood ?? priorGood;
  const previous =
    spec !== undefined && isRestorable(service, specVersion) ? { spec, specVersion } : undefined;
  return to === 'previous' ? (previous ?? good) : (good ?? previous);
}

type Updated = Pick<Service, 'updateStatus'>;

/** Whether an update or a rollback is in progress, and not paused. */
export const isUpdating = ({ updateStatus }: Updated): boolean =>
  updateStatus?.state === 'updating' || updateStatus?.state === 'rollback_started';

/** Whether an update or a rollback is paused, by a user or by a failure. */
export const isUpdatePaused = ({ updateStatus }: Updated): boolean =>
  updateStatus?.state === 'paused' || updateStatus?.state === 'rollback_paused';

export const isUpdateUnfinished = (service: Updated): boolean =>
  isUpdating(service) || isUpdatePaused(service);

/** Whether a service's latest rollout is a rollback of any kind, in progress or completed. */
export const isRollbackRollout = ({ updateStatus }: Updated): boolean =>
  updateStatus?.state.startsWith('rollback') === true || updateStatus?.isRevisionRollback === true;

export const isJobMode = ({ type }: Pick<ServiceSpec['mode'], 'type'>): boolean =>
  type === 'replicated-job' || type === 'global-job';

/** Whether a service can run once and then stay completed: it has no schedule, and no restart after exit code 0. */
export const mayRunOnce = ({ spec, schedule }: Pick<Service, 'spec' | 'schedule'>): boolean =>
  schedule === undefined && (isJobMode(spec.mode) || (spec.task.restart?.condition ?? 'any') !== 'any');

/** Whether a rollback restored the current spec without running it. The service has no task, and counts as completed. */
export const isRunSkipped = (
  service: Pick<Service, 'spec' | 'schedule' | 'specVersion' | 'skippedRun'>,
): boolean =>
  service.skippedRun !== undefined &&
  service.skippedRun.specVersion === service.specVersion &&
  mayRunOnce(service);

/** Returns the `pre_start` run that keeps the current spec of a service from starting. */
export function blockingPreStart({ preStart }: Pick<Service, 'preStart'>): Service['preStart'] {
  return preStart?.state === 'succeeded' || preStart?.isAbandoned === true ? undefined : preStart;
}

/** Whether a service gets no tasks, because its stack is stopped or because it sleeps. */
export const isSuspended = ({ stopped, sleeping }: Pick<Service, 'stopped' | 'sleeping'>): boolean =>
  stopped !== undefined || sleeping !== undefined;
