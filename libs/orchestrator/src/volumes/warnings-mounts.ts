import {
  DISPOSABLE_LABEL,
  isLabelSet,
  isNodeLocal,
  volumeOptionsDigest,
  volumeStorageOf,
  type ObservedVolume,
  type Mount,
  type Service,
  type Volume,
} from '@skep/model';

import { nodeTitle } from '../nodes/node-name.ts';
import { isAlive, isActive } from '../tasks/slot.ts';
import { specChange } from '../tasks/spec-change.ts';
import { concurrentTasks } from './claims.ts';
import { isBinding, mayHaveData } from './locate.ts';
import type { VolumeIndex } from './volume-index.ts';
import { nodeNames } from './wait-reasons.ts';
import {
  isBoundTo,
  mountsOf,
  startedTasks,
  usedVolumes,
  volumeTitle,
  warning,
  type UsedVolume,
  type VolumeWarning,
  type WarningContext,
} from './warnings-context.ts';
import { isUntrackedData } from './warnings-directories.ts';

const normalizePath = (path: string): string => `/${path.split('/').filter(Boolean).join('/')}`;
const isSameSource = (a: Mount, b: Mount): boolean => a.type === b.type && a.source === b.source;
const isSameTarget = (a: Mount, b: Mount): boolean => normalizePath(a.target) === normalizePath(b.target);
const subpathOf = ({ volume }: Mount): string => normalizePath(volume?.subpath ?? '');

/** The copies that hold the data of a service: those it is bound to, or else all. */
function copiesWithData(service: Service, { claim, copies }: UsedVolume): readonly Volume[] {
  const local = copies.filter((copy) => isBinding(claim, copy));
  const bound = local.filter((copy) => isBoundTo(copy, service));
  if (bound.length === 0) {
    return local.filter(mayHaveData);
  }
  // An older node reports a directory only once, before the first task writes to it.
  return claim.mount.type === 'bind' ? bound : bound.filter(mayHaveData);
}

/** Mounts with data that an update removes, or after which the container sees other files at the same path. */
export function changedMountWarnings(index: VolumeIndex, before: Service, after: Service): VolumeWarning[] {
  return mountsOf(before).flatMap((mount) => {
    const change = describeChange(mount, mountsOf(after));
    if (change === undefined) {
      return [];
    }
    if (isUntrackedData(before, mount)) {
      const nodes = new Set(
        startedTasks(index, before).map(({ nodeId = '' }) => nodeTitle(index.tx, nodeId)),
      );
      const where = nodes.size === 0 ? 'in that path' : `on ${[...nodes].sort().join(', ')}`;
      const text = `host path ${mount.source ?? ''} ${change}. Any data stays ${where}; keep the previous mount to use it`;
      return [warning('mount_changed', after, text)];
    }
    return usedVolumes(index, before, [mount]).flatMap((used) => {
      const copies = copiesWithData(before, used);
      const text = `${volumeTitle(used.claim)} ${change}. Its data stays on ${nodeNames(copies)}; keep the previous mount to use it`;
      return copies.length === 0 ? [] : [warning('mount_changed', after, text)];
    });
  });
}

function describeChange(mount: Mount, mounts: readonly Mount[]): string | undefined {
  const atTarget = mounts.find((other) => isSameTarget(mount, other));
  if (atTarget !== undefined && !isSameSource(mount, atTarget)) {
    return `is replaced by ${atTarget.source ?? 'temporary storage'} at ${mount.target}`;
  }
  if (atTarget !== undefined) {
    const [from, to] = [subpathOf(mount), subpathOf(atTarget)];
    return from === to ? undefined : `changes its subpath from ${from} to ${to}`;
  }
  const moved = mounts.find((other) => isSameSource(mount, other) && subpathOf(mount) === subpathOf(other));
  return moved === undefined
    ? `is no longer mounted at ${mount.target}`
    : `moves from ${mount.target} to ${moved.target} in the container`;
}

/** The data that a removed service leaves behind, unless another service uses it. */
export function retainedVolumeWarnings(index: VolumeIndex, service: Service): VolumeWarning[] {
  return usedVolumes(index, service).flatMap((used) => {
    const { claim } = used;
    const copies = copiesWithData(service, used);
    if (copies.length === 0 || index.servicesOf(claim.name).some(({ id }) => id !== service.id)) {
      return [];
    }
    const remedy =
      claim.mount.type === 'bind'
        ? 'delete it there if you no longer need it'
        : `to delete it, run "swarm volume rm ${copies[0]?.name ?? claim.name}"`;
    return [warning('kept', service, `${volumeTitle(claim)} stays on ${nodeNames(copies)}; ${remedy}`)];
  });
}

/** A node never changes the driver options of an existing volume, and rejects a task that requests different ones. */
export function optionWarnings(
  index: VolumeIndex,
  before: Service | undefined,
  after: Service,
): VolumeWarning[] {
  const digestOf = ({ volume }: Mount): string | undefined => volumeOptionsDigest(volume?.driver?.options);
  return usedVolumes(index, after).flatMap(({ claim, copies }) => {
    const requested = digestOf(claim.mount);
    const previous = before && mountsOf(before).find((mount) => isSameSource(mount, claim.mount));
    const isChanged = previous !== undefined && digestOf(previous) !== requested;
    const differing = copies.filter(({ observed }) =>
      observed === undefined || hasUnknownOptions(observed)
        ? isChanged
        : observed.optionsDigest !== requested,
    );
    const isAffected = copies.length === 0 ? isChanged : differing.length > 0;
    if (!isAffected || (requested === undefined && !isChanged)) {
      return [];
    }
    const where = differing.length === 0 ? 'nodes that already have it' : nodeNames(differing);
    const effect =
      requested === undefined
        ? `keeps its previous driver options on ${where}`
        : `has different driver options on ${where}, so tasks are rejected there`;
    const text = `${volumeTitle(claim)} ${effect}; keep the previous options, or use a new volume name`;
    return [warning('options_changed', after, text)];
  });
}

/** A node does not know the options of a volume that it found in the list of a plugin. */
const hasUnknownOptions = ({ storage, optionsDigest }: ObservedVolume): boolean =>
  storage === 'network' && optionsDigest === undefined;

/** The paths at which the tasks of a service get an anonymous volume, each with a description of it. */
function anonymousVolumes(service: Service, { imageVolumes }: WarningContext): Map<string, string> {
  if (isLabelSet(service.spec.labels, DISPOSABLE_LABEL)) {
    return new Map();
  }
  const mounts = mountsOf(service);
  const anonymous = mounts.filter(
    ({ type, source = '', readOnly, volume }) =>
      type === 'volume' &&
      source === '' &&
      readOnly !== true &&
      isNodeLocal({
        storage: volumeStorageOf(volume?.driver?.options, volume?.labels, volume?.driver?.name),
      }),
  );
  // A mount of a parent directory does not help: the engine mounts the anonymous volume over it.
  const targets = new Set(mounts.map(({ target }) => normalizePath(target)));
  const uncovered = (imageVolumes(service.spec.task.container.image) ?? [])
    .map(normalizePath)
    .filter((path) => !targets.has(path));
  return new Map([
    ...anonymous.map(({ target }) => [normalizePath(target), `the anonymous volume at ${target}`] as const),
    ...uncovered.map((path) => [path, `the anonymous volume for the image's VOLUME ${path}`] as const),
  ]);
}

/** Describes how a change terminates existing tasks, if it does. */
function taskLoss(index: VolumeIndex, before: Service, after: Service | undefined): string | undefined {
  if (!index.tx.tasksByService(before.id).some((task) => isActive(task) && isAlive(task))) {
    return undefined;
  }
  if (after === undefined) {
    return 'removing the service';
  }
  if (specChange(before.spec, after.spec) === 'replace') {
    return 'replacing the tasks';
  }
  return concurrentTasks(after) < concurrentTasks(before) ? 'scaling down' : undefined;
}

/** Anonymous volumes that a change deletes, and those that it introduces. */
export function anonymousWarnings(
  context: WarningContext,
  before: Service | undefined,
  after: Service | undefined,
): VolumeWarning[] {
  const service = after ?? before;
  if (service === undefined || isLabelSet(service.spec.labels, DISPOSABLE_LABEL)) {
    return [];
  }
  const none = new Map<string, string>();
  const volumesBefore = before === undefined ? none : anonymousVolumes(before, context);
  const volumesAfter = after === undefined ? none : anonymousVolumes(after, context);
  const loss =
    before === undefined || volumesBefore.size === 0 ? undefined : taskLoss(context.index, before, after);
  const remedy = `mount a named volume there, or label the service ${DISPOSABLE_LABEL}`;
  const deleted = (loss === undefined ? [] : [...volumesBefore]).map(([path, title]) => {
    const text = `${loss ?? ''} deletes the data in ${title}. To keep data, copy it out first`;
    return warning('data_deleted', service, volumesAfter.has(path) ? `${text}; then ${remedy}` : text);
  });
  const added = [...volumesAfter]
    .filter(([path]) => !volumesBefore.has(path))
    .map(([, title]) => warning('anonymous', service, `${title} is deleted with each task; ${remedy}`));
  return [...deleted, ...added];
}
