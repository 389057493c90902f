import { defined, isDeepEqual } from '@skep/kernel';
import {
  FILE_DIGEST_LABEL,
  type Deployment,
  type GoodStackRevision,
  type QuotaUsage,
  type Service,
  type ServiceSpec,
  type Stack,
  type StackReleases,
} from '@skep/model';
import type { ReadTx } from '@skep/store';

import { quotaOfName } from '../../quota/project-nodes.ts';
import { NO_USAGE, UsageMeter, limitsUsage, maxUsage } from '../../quota/usage.ts';
import { autoscalePolicyOf } from '../../tasks/autoscale-policy.ts';
import { runsOnce } from '../../tasks/good-revision.ts';
import { imageDigestOf } from '../../tasks/image-digests.ts';
import { volumeSourcesOf } from '../../volumes/needed-volumes.ts';
import { deploymentOfRevision, failedDeploymentOf } from '../deployments/find.ts';
import { objectIdsOf } from '../retained-objects.ts';

/** The good revision that runs, and the one that a rollback from it restores. */
const GOOD_MAX = 2;
const UNPROVEN_MAX = 100;

/** Returns the revision that a rollback restores by default: the newest other one that served. */
export function stackRollbackTarget({ revision, releases }: Stack): number | undefined {
  if (releases === undefined) {
    return revision > 1 ? revision - 1 : undefined;
  }
  return releases.good.find((good) => good.revision !== revision)?.revision;
}

/** Whether the entire stack rolls back if the deployment of its current revision fails. */
export function rollsBackOnFailure({ failureAction, releases, incompleteDeploy }: Stack): boolean {
  return (
    failureAction === 'rollback' &&
    releases?.good[0] !== undefined &&
    releases.rollbackError === undefined &&
    incompleteDeploy === undefined
  );
}

/** Returns the failed deployment of a stack that must roll back now. A rollback is never rolled back. */
export function failureToRollBack(tx: ReadTx, stack: Stack): Deployment | undefined {
  if (!rollsBackOnFailure(stack)) {
    return undefined;
  }
  const deployment = failedDeploymentOf(tx, stack);
  return deployment?.trigger === 'rollback' ? undefined : deployment;
}

function servicesOf(tx: ReadTx, { name, releases }: Stack): Service[] {
  return tx
    .find('service', 'stack', name)
    .filter(({ id, pendingDelete }) => pendingDelete !== true && releases?.deferredIds?.includes(id) !== true)
    .sort((a, b) => (a.spec.name < b.spec.name ? -1 : 1));
}

/** Whether the current revision has served. Without a record of releases, its services decide. */
function hasServed(tx: ReadTx, stack: Stack): boolean {
  if (stack.incompleteDeploy !== undefined) {
    return false;
  }
  if (stack.releases !== undefined) {
    return (
      stack.releases.good[0]?.revision === stack.revision ||
      deploymentOfRevision(tx, stack)?.liveAtMs !== undefined
    );
  }
  return servicesOf(tx, stack).every(
    ({ waitingFor, updateStatus }) =>
      waitingFor === undefined && (updateStatus?.state ?? 'completed') === 'completed',
  );
}

/**
 * Returns the releases of a stack, with its current revision as the last good one if it has served. A deploy calls this
 * again before its changes, so that a rollback restores the images that ran last.
 */
export function currentReleases(tx: ReadTx, stack: Stack): StackReleases {
  const releases = stack.releases ?? { good: [], unproven: [] };
  if (!hasServed(tx, stack)) {
    return releases;
  }
  const current = describeRevision(tx, stack);
  const contentOf = (good: GoodStackRevision): object => ({
    ...good,
    revision: 0,
    services: good.services.map(({ usage: _usage, ...service }) => service),
  });
  const isSame = (other: GoodStackRevision): boolean =>
    other.revision === current.revision || isDeepEqual(contentOf(other), contentOf(current));
  const isNewRelease = releases.unproven.includes(stack.revision) && !releases.good.some(isSame);
  return {
    ...releases,
    good: [current, ...releases.good.filter((other) => !isSame(other))].slice(0, GOOD_MAX),
    unproven: isNewRelease ? [] : releases.unproven.filter((revision) => revision !== stack.revision),
  };
}

/** Whether the current revision is live, and has yet to become the last good one or to make its deferred removals. */
export function isCompletionDue(tx: ReadTx, stack: Stack): boolean {
  const { releases, revision } = stack;
  return (
    releases !== undefined &&
    (releases.good[0]?.revision !== revision || releases.deferredIds !== undefined) &&
    hasServed(tx, stack)
  );
}

/** Whether a revision is newer than the last good release, and never served. Deploying it is a retry, not a rollback. */
export function isUnprovenRevision({ releases }: Stack, revision: number): boolean {
  return releases !== undefined && releases.good.length > 0 && releases.unproven.includes(revision);
}

/** Returns the releases of a stack after a deploy. */
export function nextReleases(
  before: StackReleases | undefined,
  next: {
    readonly revision: number;
    readonly toRevision?: number | undefined;
    readonly deferredIds?: readonly string[];
  },
): StackReleases {
  const { good = [], unproven = [] } = before ?? {};
  const { deferredIds = [] } = next;
  return {
    good,
    unproven: next.toRevision !== undefined ? unproven : [...unproven, next.revision].slice(-UNPROVEN_MAX),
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
  const earlier = new Map(releases?.good[0]?.services.map((each) => [each.name, each]));
  return (spec) => {
    const before = earlier.get(spec.name);
    const floor = before?.fileDigest === spec.labels?.[FILE_DIGEST_LABEL] ? before?.usage : undefined;
    return autoscalePolicyOf(spec) === undefined
      ? maxUsage(usage.get(spec.name) ?? NO_USAGE, floor ?? NO_USAGE)
      : undefined;
  };
}

function describeRevision(tx: ReadTx, stack: Stack): GoodStackRevision {
  const isKnown = stack.releases?.good[0]?.revision === stack.revision;
  // Once the revision is good, an update in progress is a later change that has not proved itself.
  const served = servicesOf(tx, stack).map((service) => ({
    service,
    spec: ((isKnown ? service.lastGood : undefined) ?? service).spec,
  }));
  const { payloads = {} } = stack.copies?.find(({ revision }) => revision === stack.revision) ?? {};
  const usageOf = reservationsOf(tx, stack, served);
  const unique = (values: string[]): string[] => [...new Set(values)].sort();
  return {
    revision: stack.revision,
    services: served.map(({ service, spec }) =>
      defined({
        name: spec.name,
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
