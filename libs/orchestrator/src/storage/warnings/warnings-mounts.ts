import { volumeOptionsDigest, type ObservedVolume, type Mount, type Service, type Volume } from '@skep/model';
import { foundMountsOf } from '@skep/model/found-data';

import { nodeTitle } from '../../core/tasks/node-name.ts';
import { isBinding, mayHaveData } from '../copies/locate.ts';
import type { VolumeIndex } from '../copies/volume-index.ts';
import { nodeNames } from '../copies/wait-reasons.ts';
import {
  isBoundTo,
  mountsOf,
  startedTasks,
  usedVolumes,
  volumeTitle,
  warning,
  type UsedVolume,
  type VolumeWarning,
} from '../copies/warnings-context.ts';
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
  // The last report of a directory can predate the first write to it.
  return claim.mount.type === 'bind' ? bound : bound.filter(mayHaveData);
}

/** Mounts with data that an update removes, or after which the container sees other files at the same path. */
export function changedMountWarnings(index: VolumeIndex, before: Service, after: Service): VolumeWarning[] {
  const found = foundMountsOf(mountsOf(before), before.foundData);
  return [...new Set([...mountsOf(before), ...found])].flatMap((mount) => {
    const isImageVolume = !mountsOf(before).includes(mount);
    const change = describeChange(mount, isImageVolume ? [...mountsOf(after), mount] : mountsOf(after));
    if (change === undefined) {
      return [];
    }
    if (isUntrackedData(before, mount) && !found.includes(mount)) {
      const nodes = new Set(
        startedTasks(index, before).map(({ nodeId = '' }) => nodeTitle(index.tx, nodeId)),
      );
      const where = nodes.size === 0 ? 'in that path' : `on ${[...nodes].sort().join(', ')}`;
      const text = `host path ${mount.source ?? ''} ${change}. Any data stays ${where}; keep the previous mount to use it`;
      return [warning('mount_changed', after, text)];
    }
    const own = usedVolumes(index, before, [mount]).filter(({ claim }) => claim.mount === mount);
    return own.flatMap((used) => {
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
