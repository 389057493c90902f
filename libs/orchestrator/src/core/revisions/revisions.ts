// The only writer of a service's `revisions`, `lastGood` and `priorGood`.
import { defined, isDeepEqual, memoizeByObject } from '@skep/kernel';
import {
  DATA_SOURCES_LABEL,
  FILE_DIGEST_LABEL,
  blockingPreStart,
  hasReleaseFailed,
  isEstablished,
  isLostTask,
  isRunSkipped,
  isSameSpec,
  liveSpecs,
  revisionOf,
  rollbackTarget,
  type GoodRevision,
  type Revision,
  type Service,
  type ServiceSpec,
  type Task,
} from '@skep/model';
import { effectiveRestartPolicy } from '@skep/model/defaults';
import { activeStageOf } from '@skep/model/staged-update';
import type { ReadTx } from '@skep/store';

import { isFailure, isProven } from '../tasks/proof.ts';
import { hasSucceeded } from '../tasks/restart-policy.ts';
import { isRollback, rolloutPolicy } from '../tasks/rollout-policy.ts';
import { isActive, isRunning } from '../tasks/slot.ts';
import { isTaskCurrent, specChange } from '../tasks/spec-change.ts';
import { isMigration, runStateOf } from './run-state.ts';

/** A field that must be removed is undefined. */
export type RevisionFields = Pick<Service, 'revisions' | 'lastGood' | 'priorGood'>;

/** A change of the current revision's record. */
export type Verdict = Partial<Omit<Revision, 'specVersion'>>;

/** Older records stay only while the service holds their spec. */
const REVISIONS_MAX = 10;

const fallbacks = memoizeByObject((service: Service): Service => {
  const good = service.lastGood ?? service;
  const revisions = [{ specVersion: good.specVersion, state: 'good' } as const];
  return { ...service, ...good, revisions, lastGood: undefined, updateStatus: undefined };
});

/** Returns the service at its last good revision, while the current one is not good. */
export const fallbackOf = (service: Service): Service | undefined => service.lastGood && fallbacks(service);

/** Whether a scheduled job runs its last good revision, because the release of its stack is not good. */
export const isHeldJob = ({ schedule, lastGood }: Service): boolean =>
  schedule !== undefined && lastGood !== undefined;

/** Returns a service with the revision that its new runs get. Only a held job differs from the stored service. */
export const withRunRevision = (service: Service): Service =>
  (service.schedule && fallbackOf(service)) ?? service;

/** Whether a task is of the last good revision, while another one is being rolled out. */
export function isLastGoodTask(service: Service, task: Task): boolean {
  const fallback = fallbackOf(service);
  return fallback !== undefined && task.specVersion <= fallback.specVersion && isTaskCurrent(fallback, task);
}

/** Whether the release has failed and is not retried. */
export const isAbandoned = (service: Service): boolean =>
  hasReleaseFailed(service) && service.updateStatus?.retryUntilMs === undefined;

/** Returns the specs whose ports nothing else may take. A port can move during an update, but not after its failure. */
export const specsHoldingPorts = (service: Service): ServiceSpec[] =>
  hasReleaseFailed(service) ? liveSpecs(service) : [service.spec];

export const hasSamePlacement = (a: ServiceSpec, b: ServiceSpec): boolean =>
  isDeepEqual(a.task.placement?.constraints ?? [], b.task.placement?.constraints ?? []) &&
  (a.task.placement?.maxReplicasPerNode ?? 0) === (b.task.placement?.maxReplicasPerNode ?? 0);

/** Whether two specs differ at most in their replica count. */
export function isSameRelease(a: ServiceSpec, b: ServiceSpec): boolean {
  const release = (spec: ServiceSpec): ServiceSpec => ({
    ...spec,
    mode: a.mode,
    labels: { ...spec.labels, [FILE_DIGEST_LABEL]: '', [DATA_SOURCES_LABEL]: '' },
  });
  return isSameSpec(release(a), release(b));
}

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

/** Returns the service's records with one added or replaced. */
function withRecord(service: Service, record: Revision): Revision[] {
  const held = [service.lastGood?.specVersion, service.priorGood?.specVersion];
  return [
    record,
    ...(service.revisions ?? []).filter(({ specVersion }) => specVersion !== record.specVersion),
  ]
    .sort((a, b) => b.specVersion - a.specVersion)
    .filter(({ specVersion }, index) => index < REVISIONS_MAX || held.includes(specVersion));
}

/** Returns the fields after a verdict on the current revision. A good revision stays good. */
export function afterVerdict(service: Service, verdict: Verdict): RevisionFields {
  const { revisions, lastGood, priorGood, specVersion } = service;
  const record = revisionOf(service);
  if (record.state === 'good') {
    return { revisions, lastGood, priorGood };
  }
  return verdict.state === 'good'
    ? {
        revisions: withRecord(service, { specVersion, state: 'good' }),
        lastGood: undefined,
        priorGood: lastGood ?? priorGood,
      }
    : { revisions: withRecord(service, { ...record, ...verdict }), lastGood, priorGood };
}

/** A task that follows an exit must be proven, because a crash loop also has running tasks. */
export const hasStartedWell = (service: Service, task: Task): boolean =>
  task.startedAtMs !== undefined &&
  !isFailure(service, task) &&
  (task.loop === undefined || isProven(service, task));

/** Returns the fields after a task of a replaced revision has started, while the service has none to fall back on. */
export function afterLateStart(service: Service, good: GoodRevision): RevisionFields {
  const record = { specVersion: good.specVersion, state: 'candidate', hasServed: true } as const;
  return { revisions: withRecord(service, record), lastGood: good, priorGood: undefined };
}

/** Returns the fields after the revision to fall back on has failed before it was proven. */
export function afterLateFailure(service: Service, { specVersion }: GoodRevision): RevisionFields {
  return { revisions: withRecord(service, { specVersion, state: 'failed' }), lastGood: undefined };
}

/** Returns the service with what its tasks show at the moment of a change. */
function atChange(tx: ReadTx, service: Service): Service {
  if (isEstablished(service) || service.lastGood !== undefined) {
    return service;
  }
  if ((service.waitingFor ?? blockingPreStart(service)) !== undefined) {
    return { ...service, ...afterVerdict(service, { wasWaiting: true }) };
  }
  const isOwn = (task: Task): boolean => isTaskCurrent(service, task) && hasStartedWell(service, task);
  if (isMigration(tx, service)) {
    const isComplete = runStateOf(service, tx.tasksByService(service.id)) === 'complete';
    return isComplete ? { ...service, ...afterVerdict(service, { state: 'good' }) } : service;
  }
  return tx.hasTask(service.id, isOwn)
    ? { ...service, ...afterVerdict(service, { state: 'candidate', hasServed: true }) }
    : service;
}

const establishedOf = (service: Service): GoodRevision | undefined =>
  isEstablished(service) ? { spec: service.spec, specVersion: service.specVersion } : undefined;

/** Returns the revision that keeps serving if the service's tasks are replaced now. */
export const servingRevision = (tx: ReadTx, service: Service): GoodRevision | undefined =>
  runsOnce(tx, service) ? undefined : (service.lastGood ?? establishedOf(atChange(tx, service)));

/** Returns the fields after `next` has replaced the current spec. A change in place keeps the version. */
export function afterChange(tx: ReadTx, stored: Service, next: GoodRevision): RevisionFields {
  const service = atChange(tx, stored);
  const current = establishedOf(service);
  const revisions = withRecord(service, revisionOf(service));
  if (runsOnce(tx, service)) {
    // A migration rolls back to its last revision that completed.
    const priorGood = isMigration(tx, service) ? (current ?? service.priorGood) : undefined;
    return { revisions, lastGood: undefined, priorGood };
  }
  if (next.specVersion === service.specVersion) {
    return { revisions, ...afterEdit(service, next.spec) };
  }
  const isIdle = !tx.hasTask(service.id, (task) => isActive(task) || isLostTask(task));
  return afterRelease({ ...service, revisions, lastGood: service.lastGood ?? current }, next, isIdle);
}

/** A revision with the same tasks as the last good one inherits its state. This is the case in a rollback. */
export function afterRelease(service: Service, next: GoodRevision, isIdle: boolean = false): RevisionFields {
  const { lastGood } = service;
  const { specVersion } = next;
  const isReturn =
    lastGood !== undefined &&
    specChange(lastGood.spec, next.spec) !== 'replace' &&
    hasSamePlacement(lastGood.spec, next.spec);
  const isColdStart = (isIdle && lastGood !== undefined) || undefined;
  const record: Revision = isReturn
    ? { ...revisionOf(service, lastGood.specVersion), specVersion }
    : defined({ specVersion, state: 'candidate', isColdStart });
  return {
    revisions: withRecord(service, record),
    lastGood: isReturn ? undefined : lastGood,
    priorGood: undefined,
  };
}

/** A resumed rollout gets a new version if its earlier failures must no longer count. */
export function afterResume(service: Service, specVersion: number): RevisionFields {
  const record = revisionOf(service);
  const state = record.state === 'failed' ? 'candidate' : record.state;
  return { revisions: withRecord(service, { ...record, state, specVersion }) };
}

/** A rollback undoes a change in place, but keeps a new replica count. */
function afterEdit(service: Service, spec: ServiceSpec): RevisionFields {
  const isScale = isSameRelease(service.spec, spec);
  const scaled = (revision: GoodRevision | undefined): GoodRevision | undefined =>
    revision && isScale ? { ...revision, spec: { ...revision.spec, mode: spec.mode } } : revision;
  const current = establishedOf(service);
  if (current === undefined || !isScale) {
    return { lastGood: scaled(service.lastGood), priorGood: current };
  }
  const target = rollbackTarget(service);
  return { priorGood: target && !isSameRelease(target.spec, service.spec) ? scaled(target) : undefined };
}

/** Returns the revision that a failure restores. Undefined if a failure pauses the rollout. */
export function rollbackTargetOf(service: Service): GoodRevision | undefined {
  // Any failure aborts a staged update, whatever its failure action is, and also while a user has paused it.
  if (activeStageOf(service) !== undefined) {
    return service.lastGood;
  }
  const mayRollBack =
    rolloutPolicy(service).failureAction === 'rollback' &&
    service.updateStatus?.pausedBy === undefined &&
    !isRollback(service) &&
    !isEstablished(service);
  const target = mayRollBack ? rollbackTarget(service) : undefined;
  return target?.specVersion === service.specVersion ? undefined : target;
}
