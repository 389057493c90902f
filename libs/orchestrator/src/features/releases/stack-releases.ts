import { defined, isDeepEqual } from '@skep/kernel';
import {
  FILE_DIGEST_LABEL,
  currentReleaseOf,
  hasReleaseFailed,
  isRollbackRollout,
  type Deployment,
  type GoodStackRevision,
  type QuotaUsage,
  type Service,
  type ServiceSpec,
  type Stack,
  type StackRelease,
  type StackReleaseState,
  type StackReleases,
} from '@skep/model';
import type { ReadTx } from '@skep/store';

import { deploymentOfRevision, failedDeploymentOf } from '../../core/commands/deployments.ts';
import { runsOnce } from '../../core/revisions/revisions.ts';
import { quotaOfName } from '../../placement/quota/project-nodes.ts';
import { NO_USAGE, UsageMeter, limitsUsage, maxUsage } from '../../placement/quota/usage.ts';
import { volumeSourcesOf } from '../../storage/bindings/needed-volumes.ts';
import { autoscalePolicyOf } from '../autoscale/autoscale-policy.ts';
import { imageDigestOf } from '../images/image-digests.ts';
import { objectIdsOf } from '../references/retained-objects.ts';

/** The good revision that runs, and the one that a rollback from it restores. */
const GOOD_MAX = 2;
const HISTORY_MAX = 100;

/** Whether a stack or one of its services has been rolled back since its last deploy. */
export const isRolledBack = ({ isRollback, hasRolledBackService }: StackRelease): boolean =>
  isRollback === true || hasRolledBackService === true;

/**
 * Returns the revision that a rollback restores by default: the last good one while something has failed, and otherwise
 * the good one before the current one. After a rollback there is none, so that a second command goes no further back.
 */
export function stackRollbackTarget(stack: Pick<Stack, 'revision' | 'releases'>): number | undefined {
  const release = currentReleaseOf(stack);
  if (release.state === 'good' && release.hasFailedUpdate === true) {
    return release.revision;
  }
  const isComplete = release.state === 'good' || (release.isRollback === true && release.state !== 'failed');
  return isComplete && isRolledBack(release)
    ? undefined
    : stack.releases.good.find(({ revision }) => revision !== stack.revision)?.revision;
}

/** Whether the entire stack rolls back if its current release fails. A rollback is never rolled back. */
export function rollsBackOnFailure(stack: Stack): boolean {
  const { failureAction, releases, incompleteDeploy } = stack;
  const { state, isRollback } = currentReleaseOf(stack);
  return (
    failureAction === 'rollback' &&
    state !== 'good' &&
    isRollback !== true &&
    releases.good.length > 0 &&
    releases.rollbackError === undefined &&
    incompleteDeploy === undefined
  );
}

/** Returns the failed deployment of a stack that must roll back now. */
export function failureToRollBack(tx: ReadTx, stack: Stack): Deployment | undefined {
  const isDue = currentReleaseOf(stack).state === 'failed' && rollsBackOnFailure(stack);
  return isDue ? failedDeploymentOf(tx, stack) : undefined;
}

function servicesOf(tx: ReadTx, { name, releases }: Stack): Service[] {
  return tx
    .find('service', 'stack', name)
    .filter(({ id, pendingDelete }) => pendingDelete !== true && releases.deferredIds?.includes(id) !== true)
    .sort((a, b) => (a.spec.name < b.spec.name ? -1 : 1));
}

/** Returns the state that the deployment record gives the current release. A good release stays good. */
export function releaseStateOf(tx: ReadTx, stack: Stack): StackReleaseState {
  const { state } = currentReleaseOf(stack);
  const deployment =
    state === 'good' || stack.incompleteDeploy !== undefined ? undefined : deploymentOfRevision(tx, stack);
  if (deployment === undefined) {
    return state;
  }
  if (deployment.liveAtMs !== undefined) {
    return 'good';
  }
  return failedDeploymentOf(tx, stack) === undefined ? 'candidate' : 'failed';
}

/** Returns the current release as it is now. The stored one follows with the next pass of the release controller. */
export function observedRelease(tx: ReadTx, stack: Stack): StackRelease {
  const release = currentReleaseOf(stack);
  const updated = servicesOf(tx, stack).filter(({ specVersion }) => specVersion > release.specVersion);
  return defined<StackRelease>({
    ...release,
    state: releaseStateOf(tx, stack),
    hasRolledBackService: release.hasRolledBackService ?? (updated.some(isRollbackRollout) || undefined),
    hasFailedUpdate: updated.some(hasReleaseFailed) || undefined,
  });
}

/**
 * Returns the releases of a stack with the observed state of the current one. This is the only function that changes a
 * state. A deploy calls it again before its changes, so that a rollback restores the images that ran last.
 */
export function settledReleases(tx: ReadTx, stack: Stack): StackReleases {
  const { releases } = stack;
  const release = observedRelease(tx, stack);
  const earlier = releases.history.slice(1);
  if (release.state !== 'good' || stack.incompleteDeploy !== undefined) {
    return { ...releases, history: [release, ...earlier] };
  }
  const current = describeRevision(tx, stack);
  const contentOf = (good: GoodStackRevision): object => ({
    ...good,
    revision: 0,
    services: good.services.map(({ usage: _usage, specVersion: _version, ...service }) => service),
  });
  const isSame = (other: GoodStackRevision): boolean =>
    other.revision === current.revision || isDeepEqual(contentOf(other), contentOf(current));
  // The migrations of a new release include those of the releases that failed before it.
  const isNew = release.isUnproven === true && !releases.good.some(isSame);
  const proven = ({ isUnproven: _unproven, ...rest }: StackRelease): StackRelease => rest;
  return {
    ...releases,
    history: [proven(release), ...(isNew ? earlier.map(proven) : earlier)],
    good: [current, ...releases.good.filter((other) => !isSame(other))].slice(0, GOOD_MAX),
  };
}

/** Whether a revision is newer than the last good release, and never served. Deploying it is a retry, not a rollback. */
export function isUnprovenRevision({ releases: { good, history } }: Stack, revision: number): boolean {
  return good.length > 0 && history.some((each) => each.revision === revision && each.isUnproven === true);
}

interface NextRelease {
  readonly name: string;
  readonly revision: number;
  readonly toRevision?: number | undefined;
  readonly commitId?: string | undefined;
  readonly deferredIds?: readonly string[];
}

/** Returns the releases of a stack after a deploy, which adds a candidate. */
export function nextReleases(
  tx: ReadTx,
  before: StackReleases | undefined,
  next: NextRelease,
): StackReleases {
  const { good = [], history = [] } = before ?? {};
  const { name, revision, toRevision, deferredIds = [] } = next;
  const release = defined<StackRelease>({
    revision,
    state: 'candidate',
    specVersion: Math.max(0, ...tx.find('service', 'stack', name).map(({ specVersion }) => specVersion)),
    commitId: next.commitId ?? history.find((each) => each.revision === toRevision)?.commitId,
    ...(toRevision === undefined ? { isUnproven: true } : { isRollback: true }),
  });
  const isKept = (each: StackRelease, index: number): boolean =>
    index < HISTORY_MAX || good.some((one) => one.revision === each.revision);
  return {
    history: [release, ...history].filter(isKept),
    good,
    ...(deferredIds.length === 0 ? {} : { deferredIds: [...deferredIds] }),
  };
}

/**
 * Returns what a rollback needs for each service, if the project has a quota. It never shrinks while the definition is
 * the same, because a rollback undoes a manual scale-down. An autoscaled service keeps its replica count.
 */
function reservationsOf(
  tx: ReadTx,
  { name, releases }: Stack,
  served: readonly { readonly service: Service; readonly spec: ServiceSpec }[],
): (spec: ServiceSpec) => QuotaUsage | undefined {
  const quota = quotaOfName(tx, name);
  if (quota === undefined || !limitsUsage(quota)) {
    return () => undefined;
  }
  const usage = new UsageMeter(tx, quota).byService(
    served.map(({ service, spec }) => ({ id: service.id, spec })),
  );
  const earlier = new Map(releases.good[0]?.services.map((each) => [each.name, each]));
  return (spec) => {
    const before = earlier.get(spec.name);
    const floor = before?.fileDigest === spec.labels?.[FILE_DIGEST_LABEL] ? before?.usage : undefined;
    return autoscalePolicyOf(spec) === undefined
      ? maxUsage(usage.get(spec.name) ?? NO_USAGE, floor ?? NO_USAGE)
      : undefined;
  };
}

function describeRevision(tx: ReadTx, stack: Stack): GoodStackRevision {
  const isKnown = stack.releases.good[0]?.revision === stack.revision;
  // Once the revision is good, an update in progress is a later change that has not proved itself.
  const served = servicesOf(tx, stack).map((service) => ({
    service,
    ...((isKnown && service.schedule === undefined ? service.lastGood : undefined) ?? service),
  }));
  const { payloads = {} } = stack.copies?.find(({ revision }) => revision === stack.revision) ?? {};
  const usageOf = reservationsOf(tx, stack, served);
  const unique = (values: string[]): string[] => [...new Set(values)].sort();
  return {
    revision: stack.revision,
    services: served.map(({ service, spec, specVersion }) =>
      defined({
        name: spec.name,
        specVersion,
        fileDigest: spec.labels?.[FILE_DIGEST_LABEL],
        image: spec.task.container.image,
        digest: imageDigestOf(service, spec),
        isOneShot: runsOnce(tx, service),
        usage: usageOf(spec),
      }),
    ),
    objectIds: unique([...Object.values(payloads), ...served.flatMap(({ spec }) => objectIdsOf(spec))]),
    volumes: unique(served.flatMap(({ spec }) => volumeSourcesOf(spec))),
  };
}
