import { defined, encodeCbor, isDeepEqual, sha256Hex, memoizeByObject } from '@skep/kernel';
import {
  compareTaskStates,
  isActiveTask,
  imagesOf,
  isTerminalState,
  isUpdatePaused,
  liveSpecs,
  mapImages,
  originServiceIdOf,
  pinnedDigestOf,
  retainedRevisions,
  retainedSpecs,
  serviceOfTask,
  type Cluster,
  type ContainerSpec,
  type Service,
  type ServiceSpec,
  type Task,
  type TaskSpec,
} from '@skep/model';
import { projectOf, type ReadTx, type WriteTx } from '@skep/store';

import { immutablePart } from '../../core/tasks/spec-change.ts';

type RevisionDigest = NonNullable<Service['imageDigests']>[number];
type Settings = Pick<Cluster, 'pinDigests'> | undefined;

/** The number of revisions that keep their digest, in addition to the retained specs. */
const RECENT_MAX = 10;
const HASH_LENGTH = 16;

/**
 * Digests are keyed by content, so whatever restores a spec also restores its digest. Tasks that an update keeps have
 * the same hash as those that it creates. A static VIP and the placement do not count.
 */
const specHashOf = memoizeByObject((spec: TaskSpec) =>
  sha256Hex(encodeCbor(immutablePart(spec))).slice(0, HASH_LENGTH),
);

function entryOf({ imageDigests }: Service, spec: TaskSpec): RevisionDigest | undefined {
  return imageDigests?.find(({ specHash }) => specHash === specHashOf(spec));
}

/** Returns the digest of a revision: the one in its image reference, or else the one that its tag resolved to. */
export function imageDigestOf(service: Service, { task }: ServiceSpec = service.spec): string | undefined {
  return pinnedDigestOf(task.container.image) ?? entryOf(service, task)?.digest;
}

/** Returns the spec whose digest a task shares. Undefined if it has its own digest, or is a one-off task with another image. */
function revisionSpecOf(service: Service, task: Task): TaskSpec | undefined {
  const { image } = task.spec.container;
  const revisionOfOneOff = (): Pick<Service, 'spec'> =>
    retainedRevisions(service).find(({ specVersion }) => specVersion === task.specVersion) ??
    serviceOfTask(service, task);
  const spec = task.oneOff === undefined ? task.spec : revisionOfOneOff().spec.task;
  return pinnedDigestOf(image) === undefined && spec.container.image === image ? spec : undefined;
}

/** A tag from before the project had signing keys stays at the digest that ran, because no newer one is verified. */
const requiresSignatures = (tx: ReadTx, { spec }: Service): boolean =>
  tx.get('project', projectOf(tx, spec.name))?.quota?.signingKeys !== undefined;

/** Returns the settings that decide whether a service follows its tag. */
export const digestSettingsOf = (tx: ReadTx, service: Service | undefined): Settings =>
  service !== undefined && requiresSignatures(tx, service) ? { pinDigests: true } : tx.cluster();

/** Returns the tags of image mounts and `pre_start` steps. They have no digest of a revision. */
function otherTagsOf({ container }: TaskSpec): string[] {
  const mounted = (container.imageMounts ?? []).map(({ image }) => image);
  return [...mounted, ...imagesOf(container).slice(1)].filter((image) => pinnedDigestOf(image) === undefined);
}

const tagHashOf = (tag: string): string => sha256Hex(encodeCbor(tag)).slice(0, HASH_LENGTH);

function storedTagDigest({ imageDigests }: Service, tag: string): string | undefined {
  const key = tagHashOf(tag);
  return imageDigests?.find(({ specHash }) => specHash === key)?.digest;
}

/** Returns the digest at which the signing keys of a project hold the tag of an image mount or `pre_start` step. */
export function tagDigestOf(tx: ReadTx, service: Service, tag: string): string | undefined {
  return requiresSignatures(tx, service) ? storedTagDigest(service, tag) : undefined;
}

/** Adds the digests of {@link tagDigestOf} to the images of a container. Returns the same object if there are none. */
export function withTagDigests(tx: ReadTx, service: Service, container: ContainerSpec): ContainerSpec {
  if (!requiresSignatures(tx, service)) {
    return container;
  }
  const pinned = mapImages(container, (image) => {
    const digest = storedTagDigest(service, image);
    return digest === undefined ? image : `${image}@${digest}`;
  });
  return isDeepEqual(pinned, container) ? container : pinned;
}

/** Returns the tags that new tasks of a service would resolve, each with the key under which its digest is stored. */
export function floatingTagsOf(
  tx: ReadTx,
  service: Service,
): { readonly tag: string; readonly key: string }[] {
  return liveSpecs(service).flatMap((spec) => [
    ...(imageDigestOf(service, spec) === undefined
      ? [{ tag: spec.task.container.image, key: specHashOf(spec.task) }]
      : []),
    ...otherTagsOf(spec.task)
      .filter((tag) => tagDigestOf(tx, service, tag) === undefined)
      .map((tag) => ({ tag, key: tagHashOf(tag) })),
  ]);
}

/** Pins the floating tags of a service for which `digestOf` returns a digest. Call it before signing keys are set. */
export function pinFloatingTags(
  tx: WriteTx,
  service: Service,
  digestOf: (tag: string) => string | undefined,
): void {
  for (const { tag, key } of floatingTagsOf(tx, service)) {
    const digest = digestOf(tag);
    if (digest !== undefined) {
      storeEntry(tx, tx.get('service', service.id) ?? service, { specHash: key, digest });
    }
  }
}

/** Without `pinDigests`, the current revision follows its tag until an update or a rollback supersedes it. */
function isPinned(service: Service, entry: RevisionDigest, cluster: Settings): boolean {
  return (
    cluster?.pinDigests === true ||
    entry.specVersion !== service.specVersion ||
    entry.specHash !== specHashOf(service.spec.task)
  );
}

/** Returns the image that a task must run, and what its node must do if the revision has no digest yet. */
export function imageOfTask(
  service: Service | undefined,
  task: Task,
  cluster: Settings,
): {
  readonly image: string;
  readonly digestRequest?: { readonly mustWait: boolean; readonly fallback?: string };
} {
  const { image } = task.spec.container;
  const spec = service && revisionSpecOf(service, task);
  if (service === undefined || spec === undefined) {
    return { image };
  }
  const entry = entryOf(service, spec);
  if (entry === undefined) {
    const fallback = retainedSpecs(service)
      .filter((other) => other.task.container.image === image)
      .map((other) => imageDigestOf(service, other))
      .find((digest) => digest !== undefined);
    return { image, digestRequest: defined({ mustWait: cluster?.pinDigests === true, fallback }) };
  }
  return { image: isPinned(service, entry, cluster) ? `${image}@${entry.digest}` : image };
}

/**
 * Records the digest that a node reported with a new status of `task`. The first report of a revision wins. A revision
 * that follows its tag has the digest of the task that started last.
 */
export function recordImageDigest(
  tx: WriteTx,
  task: Task,
  { digest, state }: { readonly digest: string; readonly state: Task['status']['state'] },
): void {
  const service = tx.get('service', originServiceIdOf(task));
  const spec = service && revisionSpecOf(service, task);
  if (service === undefined || spec === undefined || !isActiveTask(task)) {
    return;
  }
  const entry = entryOf(service, spec);
  const hasStarted = task.oneOff === undefined && state === 'running' && task.status.state !== 'running';
  const isDue =
    entry === undefined ||
    (hasStarted && entry.digest !== digest && !isPinned(service, entry, digestSettingsOf(tx, service)));
  if (isDue) {
    storeEntry(tx, service, { specHash: specHashOf(spec), digest, specVersion: service.specVersion });
  }
}

/** Pins the current spec of a service to the digest that it ran earlier. Call it in the transaction of the rollback. */
export function restoreImageDigest(tx: WriteTx, service: Service, digest: string): void {
  const { task } = service.spec;
  if (pinnedDigestOf(task.container.image) === undefined) {
    storeEntry(tx, service, { specHash: specHashOf(task), digest });
  }
}

function storeEntry(tx: WriteTx, service: Service, entry: RevisionDigest): void {
  tx.patch('service', service.id, { imageDigests: withEntry(service, entry) });
}

function withEntry(service: Service, entry: RevisionDigest): RevisionDigest[] {
  const retained = new Set(
    retainedSpecs(service).flatMap(({ task }) => [specHashOf(task), ...otherTagsOf(task).map(tagHashOf)]),
  );
  const others = (service.imageDigests ?? []).filter(({ specHash }) => specHash !== entry.specHash);
  return [entry, ...others].filter(({ specHash }, index) => index < RECENT_MAX || retained.has(specHash));
}

/**
 * Returns the digests for a new release of `spec`, which resolves its tag again. The digest stays if the last good
 * revision has the same containers, if the release keeps one, or if the project requires signatures.
 */
export function digestsForRelease(
  tx: ReadTx,
  service: Service,
  spec: ServiceSpec,
): Pick<Service, 'imageDigests'> {
  const { image } = spec.task.container;
  const running =
    pinnedDigestOf(image) === undefined && requiresSignatures(tx, service)
      ? retainedSpecs(service)
          .filter(({ task }) => task.container.image === image)
          .map((each) => imageDigestOf(service, each))
          .find((digest) => digest !== undefined)
      : undefined;
  if (running !== undefined) {
    return { imageDigests: withEntry(service, { specHash: specHashOf(spec.task), digest: running }) };
  }
  const entry = entryOf(service, spec.task);
  if (entry === undefined) {
    return {};
  }
  const isSame = (other: TaskSpec): boolean => specHashOf(other) === entry.specHash;
  const good = service.lastGood ?? (isUpdatePaused(service) ? undefined : service);
  const isInUse =
    service.jobIteration === undefined &&
    ((good !== undefined && isSame(good.spec.task)) ||
      tx.tasksByService(service.id).some((task) => hasContainer(task) && isSame(task.spec)));
  return isInUse ? {} : { imageDigests: (service.imageDigests ?? []).filter((each) => each !== entry) };
}

function hasContainer(task: Task): boolean {
  const { state } = task.status;
  return isActiveTask(task) && compareTaskStates(state, 'ready') >= 0 && !isTerminalState(state);
}
