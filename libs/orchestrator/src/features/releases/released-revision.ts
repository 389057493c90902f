// Which revision of a service its stack has released to scheduled runs and one-off tasks.
import {
  FILE_DIGEST_LABEL,
  STACK_LABEL,
  currentReleaseOf,
  mayRunOnce,
  retainedRevisions,
  rollbackTarget,
  type GoodRevision,
  type Service,
  type Stack,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import {
  afterRelease,
  afterVerdict,
  fallbackOf,
  isHeldJob,
  withRunRevision,
  type RevisionFields,
} from '../../core/revisions/revisions.ts';
import { runStateOf } from '../../core/revisions/run-state.ts';
import { releaseStateOf } from './stack-releases.ts';
import type { UpdateOrigin } from './update-origin.ts';

const stackOf = (tx: ReadTx, { spec }: Service): Stack | undefined =>
  tx.byName('stack', spec.labels?.[STACK_LABEL] ?? '');

const servedAs = ({ releases }: Stack, { spec }: Service) =>
  releases.good[0]?.services.find(({ name }) => name === spec.name);

/**
 * Returns the last good revision of a scheduled job after a change. A stack deploy holds the job on the revision that
 * runs now. A change by the cluster, such as a rotated secret, keeps that hold. A rollback or a user's edit ends it.
 */
export function heldJobFields(
  tx: ReadTx,
  job: Service,
  next: GoodRevision,
  origin: UpdateOrigin | undefined,
): RevisionFields {
  const stack = job.schedule && stackOf(tx, job);
  const isHeld =
    origin === 'stack-deploy'
      ? stack !== undefined && servedAs(stack, job) !== undefined
      : (origin === undefined || origin === 'restart') && isHeldJob(job);
  if (!isHeld) {
    return {};
  }
  const { spec, specVersion } = withRunRevision(job);
  return next.specVersion === job.specVersion
    ? { lastGood: job.lastGood }
    : afterRelease({ ...job, lastGood: { spec, specVersion } }, next);
}

/** Makes the current revision of a held job its good one, if the release of its stack is good. Returns the job. */
export function promoteJob(tx: WriteTx, job: Service): Service {
  const stack = isHeldJob(job) ? stackOf(tx, job) : undefined;
  return stack !== undefined && releaseStateOf(tx, stack) === 'good'
    ? tx.patch('service', job.id, afterVerdict(job, { state: 'good' }), {
        when: { specVersion: job.specVersion },
      })
    : job;
}

/** Returns why a scheduled job must not run: a release that is not good has added it. A first release may run its jobs until it fails. */
export function releaseObstacleOf(tx: ReadTx, job: Service): string | undefined {
  const stack = job.spec.labels?.[FILE_DIGEST_LABEL] === undefined ? undefined : stackOf(tx, job);
  if (
    stack === undefined ||
    currentReleaseOf(stack).isUnproven !== true ||
    servedAs(stack, job) !== undefined
  ) {
    return undefined;
  }
  const state = releaseStateOf(tx, stack);
  return state === 'failed' || (state === 'candidate' && stack.releases.good.length > 0)
    ? `the job is not part of a good revision of stack ${stack.name}`
    : undefined;
}

/** Returns a service with the revision that serves: the last good one during an update, or after a failed migration. */
export function withLiveRevision(tx: ReadTx, service: Service): Service {
  const hasFailedRun = mayRunOnce(service) && runStateOf(service, tx.tasksByService(service.id)) === 'failed';
  return fallbackOf(service) ?? { ...service, ...(hasFailedRun ? rollbackTarget(service) : {}) };
}

/**
 * Returns a service with the revision that its one-off tasks get. In a stack, that is the revision of the last good
 * release, unless the service has been updated separately since the last deploy.
 */
export function withReleasedRevision(tx: ReadTx, service: Service): Service {
  const stack = stackOf(tx, service);
  if (stack === undefined) {
    return service;
  }
  const { specVersion, isRollback } = currentReleaseOf(stack);
  const isOfRelease = service.specVersion <= specVersion;
  if (isOfRelease && (isRollback === true || releaseStateOf(tx, stack) === 'good')) {
    return service;
  }
  const served = isOfRelease ? servedAs(stack, service)?.specVersion : undefined;
  const revision = retainedRevisions(service).find((each) => each.specVersion === served);
  return revision === undefined
    ? (fallbackOf(service) ?? service)
    : { ...service, spec: revision.spec, specVersion: revision.specVersion };
}
