import {
  blockingPreStart,
  releaseStepsOf,
  nextCount,
  pinnedDigestOf,
  type PreStartRun,
  type Service,
  type ServiceSpec,
} from '@skep/model';
import type { WriteTx } from '@skep/store';

import { specChange } from '../../core/tasks/spec-change.ts';
import { imageDigestOf, restoreImageDigest } from '../images/image-digests.ts';
import { succeededSteps } from './plan-run.ts';

type Revision = Pick<Service, 'spec' | 'specVersion' | 'imageDigests'>;
type RunField = { readonly preStart?: PreStartRun };

/** Requests the steps of a new release. */
export function newRun({ spec, specVersion }: Revision): RunField {
  return releaseStepsOf(spec.task.container).length === 0
    ? {}
    : { preStart: { specVersion, state: 'pending', steps: [] } };
}

/** Gives up an unfinished run, whose release is no longer wanted. */
function abandonedRun(service: Service): RunField {
  const run = blockingPreStart(service);
  return run === undefined ? {} : { preStart: { ...run, isAbandoned: true } };
}

/** Carries an unfinished run over to a new rollout of the same release. A failed run continues at the step that failed. */
export function retriedRun(service: Service, specVersion: number): RunField {
  const run = blockingPreStart(service);
  if (run?.state !== 'failed') {
    return run === undefined ? {} : { preStart: { ...run, specVersion } };
  }
  return {
    preStart: {
      specVersion,
      state: 'pending',
      steps: succeededSteps(run),
    },
  };
}

/** Returns the run of a service after a change of its spec. It is empty if the stored run stays. */
export function runAfterChange(
  service: Service,
  next: Revision,
  {
    isRollback,
    isRestart,
  }: { readonly isRollback?: boolean | undefined; readonly isRestart?: boolean | undefined },
): RunField {
  if (next.specVersion === service.specVersion) {
    return {};
  }
  // If the tag is resolved again, it may name an image with other migrations.
  const isSameImage = imageDigestOf({ ...service, ...next }) === imageDigestOf(service);
  if (isRestart === true || (isSameImage && specChange(service.spec, next.spec) !== 'replace')) {
    return isRollback === true ? {} : retriedRun(service, next.specVersion);
  }
  const isRevert =
    service.lastGood !== undefined && specChange(service.lastGood.spec, next.spec) !== 'replace';
  return { ...abandonedRun(service), ...(isRollback === true || isRevert ? {} : newRun(next)) };
}

/**
 * Returns the spec with which a failed first release is deployed again. Its prepared tasks keep the digest of their
 * tag, so they are replaced: the fix may have been pushed under the same tag.
 */
export function specForRetry(service: Service, spec: ServiceSpec): ServiceSpec {
  const isStuck =
    blockingPreStart(service)?.state === 'failed' &&
    service.lastGood === undefined &&
    imageDigestOf(service) !== pinnedDigestOf(spec.task.container.image) &&
    specChange(service.spec, spec) === 'none';
  return isStuck ? { ...spec, task: { ...spec.task, forceUpdate: nextCount(spec.task.forceUpdate) } } : spec;
}

/** A restart runs no step, so it must not move to a newer image of the tag. Returns the restarted service. */
export function keepMigratedImage(tx: WriteTx, before: Service, restarted: Service): Service {
  const digest = imageDigestOf(before);
  if (digest !== undefined && releaseStepsOf(before.spec.task.container).length > 0) {
    restoreImageDigest(tx, restarted, digest);
  }
  return tx.get('service', restarted.id) ?? restarted;
}
