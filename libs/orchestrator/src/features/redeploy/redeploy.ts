import { SwarmError, defined, isDeepEqual } from '@skep/kernel';
import { isTerminalState, pinnedDigestOf, taggedNameOf, type RedeployState, type Service } from '@skep/model';
import type { PatchFields, ReadTx, WriteTx } from '@skep/store';

import { changedFromOf } from '../../core/commands/env.ts';
import { updateService, withImage } from '../services/service.ts';

export { highestVersion, versionRangeProblem } from '../images/version-range.ts';

/** What the running tasks of a service without a pinned digest were started from. */
export interface RunningImages {
  /** All of them run the digest that the tag refers to now. */
  readonly isCurrent: boolean;
}

export interface RedeployFacts {
  readonly trigger: 'webhook' | 'watch';
  readonly service: Service;
  /** What the tag refers to now, as `name:tag@digest`. */
  readonly image: string;
  /** Absent if the service pins a digest, or has no running task. */
  readonly running?: RunningImages | undefined;
}

export interface RedeployDecision {
  readonly type: 'unchanged' | 'rolledBack' | 'update';
}

/** Decides whether a service is updated to the image that its tag refers to. */
export function decideRedeploy(facts: RedeployFacts): RedeployDecision {
  const { trigger, service, image, running } = facts;
  const digest = pinnedDigestOf(image) ?? '';
  const pinned = pinnedDigestOf(service.spec.task.container.image);
  if (pinned === digest || running?.isCurrent === true) {
    return { type: 'unchanged' };
  }
  if (service.redeploy?.rolledBackDigests?.includes(digest) === true) {
    return { type: 'rolledBack' };
  }
  if (trigger === 'watch' && isHandled(service, image)) {
    return { type: 'unchanged' };
  }
  return pinned === undefined ? decideUnpinned(facts) : { type: 'update' };
}

/** Whether the watch has acted on an image. One that it has only reported is checked again, until the service runs it. */
export function isHandled({ redeploy }: Service, image: string): boolean {
  return redeploy?.watchedImage === image && redeploy.availableImage?.image !== image;
}

/** Without a digest in the spec, the current image is known only from the tasks or from the last check. */
function decideUnpinned({ trigger, service, image, running }: RedeployFacts): RedeployDecision {
  const tag = taggedNameOf(service.spec.task.container.image) ?? '';
  const { watchedImage = '' } = service.redeploy ?? {};
  const watchedDigest = watchedImage.startsWith(`${tag}@`) ? pinnedDigestOf(watchedImage) : undefined;
  // With nothing to compare, the first check only records the digest. An update would run a completed job again.
  const isFirstCheck =
    trigger === 'watch' &&
    running === undefined &&
    watchedDigest === undefined &&
    taggedNameOf(image) === tag;
  return { type: isFirstCheck ? 'unchanged' : 'update' };
}

/**
 * Whether the image watch must wait: an update, a rollback or a run of a job is in progress, or a user paused it. An
 * update that failures paused does not count, because the next image may be the fix. Neither does the run of a
 * scheduled job, which an update does not interrupt.
 */
export function isBusy(tx: ReadTx, { id, jobIteration, schedule, updateStatus }: Service): boolean {
  if (jobIteration !== undefined && schedule === undefined) {
    return tx
      .tasksByService(id)
      .some((task) => task.jobIteration === jobIteration && !isTerminalState(task.status.state));
  }
  const state = updateStatus?.state;
  return state === 'updating' || state === 'rollback_started' || updateStatus?.pausedBy !== undefined;
}

/**
 * Returns the current state of a service on which a decision was based.
 * @throws SwarmError `version_conflict` if it was updated, rolled back or removed since, which makes the decision stale.
 */
export function requireUnchanged(tx: ReadTx, seen: Service): Service {
  const service = tx.get('service', seen.id);
  if (service?.specVersion !== seen.specVersion || service.pendingDelete === true) {
    throw new SwarmError(
      'version_conflict',
      `service ${seen.spec.name} changed during the redeploy; try again`,
    );
  }
  return service;
}

/** Starts a rolling update to `image`, with the update policy of the service. */
export function redeployService(tx: WriteTx, { id, spec }: Service, image: string): Service {
  return updateService(tx, { service: id, spec: withImage(spec, image) });
}

/** Returns the state with some fields changed, or undefined if no field is left. */
export function withRedeployState(
  state: RedeployState | undefined,
  changes: PatchFields<RedeployState>,
): RedeployState | undefined {
  const next = defined<RedeployState>({ ...state, ...changes });
  return Object.keys(next).length === 0 ? undefined : next;
}

/** Changes the redeploy state of a service. It is not a user's change, so it does not invalidate the version that a client read. */
export function setRedeployState(tx: WriteTx, service: Service, changes: PatchFields<RedeployState>): void {
  const redeploy = withRedeployState(service.redeploy, changes);
  if (!isDeepEqual(redeploy, service.redeploy)) {
    // The version check keeps this write from overwriting the record of a concurrent rollback.
    tx.update('service', defined<Service>({ ...service, changedFrom: changedFromOf(service), redeploy }));
  }
}
