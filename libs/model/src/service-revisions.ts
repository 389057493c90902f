import type { Service, ServiceSpec, GoodRevision } from './service.ts';
import type { Task } from './task.ts';

type Revisions = Pick<Service, 'spec' | 'previousSpec' | 'lastGood' | 'priorGood'>;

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
export function serviceOfTask(service: Service, task: Partial<Pick<Task, 'specVersion'>>): Service {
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
