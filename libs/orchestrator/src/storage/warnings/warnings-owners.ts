// Warnings about data that belongs to another service or stack, as after a rename.
import {
  CONCURRENT_WRITES_LABEL,
  STACK_LABEL,
  directoryOwnerOf,
  isDataDirectory,
  isLabelSet,
  isNodeLocal,
  isWithinDirectory,
  normalizeHostPath,
  type Mount,
  type Service,
  type Volume,
  type VolumeClaim,
} from '@skep/model';

import { exclusiveClaims, serviceClaims } from '../../core/tasks/claims.ts';
import { mayHaveData } from '../copies/locate.ts';
import type { VolumeIndex } from '../copies/volume-index.ts';
import {
  mountsOf,
  startedTasks,
  volumeTitle,
  warning,
  type VolumeWarning,
} from '../copies/warnings-context.ts';
import { isUntrackedData } from './warnings-directories.ts';

const stackOf = ({ spec }: Service): string | undefined => spec.labels?.[STACK_LABEL];

interface Ownership {
  /** The services of each stack. */
  readonly stacks: ReadonlyMap<string | undefined, readonly Service[]>;
  readonly directories: readonly { readonly directory: string; readonly stack: string }[];
  /** The current copies with data that no service mounts. */
  readonly unused: readonly Volume[];
}

/** All services of a plan share one scan of the cluster. */
const ownerships = new WeakMap<VolumeIndex, Ownership>();

function ownershipOf(index: VolumeIndex): Ownership {
  const cached = ownerships.get(index);
  if (cached !== undefined) {
    return cached;
  }
  const services = index.tx.list('service').filter(({ pendingDelete }) => pendingDelete !== true);
  const copies = index.tx
    .list('volume')
    .filter((copy) => copy.nodeId !== '' && copy.stale === undefined && mayHaveData(copy));
  const uses = [
    ...services.flatMap((service) =>
      serviceClaims(service)
        .filter(({ isWritable }) => isWritable)
        .map(({ name }) => ({ name, stack: stackOf(service) })),
    ),
    ...copies.map(({ name, observed }) => ({ name, stack: observed?.lineage?.owner?.stack })),
  ];
  const ownership = {
    stacks: Map.groupBy(services, stackOf),
    directories: uses.flatMap(({ name, stack }) =>
      stack !== undefined && isDataDirectory(name) ? [{ directory: name, stack }] : [],
    ),
    unused: copies.filter(({ name }) => index.servicesOf(name).length === 0),
  };
  ownerships.set(index, ownership);
  return ownership;
}

/** Writable host paths that overlap a data directory of another stack. */
export function otherStackWarnings(index: VolumeIndex, service: Service): VolumeWarning[] {
  if (stackOf(service) === undefined || isLabelSet(service.spec.labels, CONCURRENT_WRITES_LABEL)) {
    return [];
  }
  return mountsOf(service)
    .filter(({ type, readOnly }) => type === 'bind' && readOnly !== true)
    .flatMap(({ source = '' }) => {
      const path = normalizeHostPath(source);
      const { directories, stacks } = ownershipOf(index);
      const other = directories.find(
        ({ directory, stack }) =>
          stack !== stackOf(service) &&
          (isWithinDirectory(path, directory) || isWithinDirectory(directory, path)),
      );
      if (other === undefined) {
        return [];
      }
      const owner = `${stacks.has(other.stack) ? '' : 'the removed '}stack ${other.stack}`;
      const text = `writes to ${other.directory}, a data directory of ${owner}; for separate data, mount another path, or set x-skep.data_directories for a relative one`;
      return [warning('other_stack', service, text)];
    });
}

const PER_SERVICE_TEMPLATE = /\.(?:Service|Task)\.(?:ID|Name)/;

/** A new service that mounts data exactly as a service of its stack does. A rename without a prune leaves both running. */
export function secondWriterWarnings(index: VolumeIndex, service: Service): VolumeWarning[] {
  const writtenBy = (each: Service): Mount[] =>
    isLabelSet(each.spec.labels, CONCURRENT_WRITES_LABEL)
      ? []
      : [
          ...exclusiveClaims(each).map(({ mount }) => mount),
          ...mountsOf(each).filter((mount) => isUntrackedData(each, mount)),
        ];
  return (stackOf(service) === undefined ? [] : writtenBy(service)).flatMap(
    ({ type, source = '', target, volume }) => {
      const isSame = (mount: Mount): boolean =>
        mount.source === source && mount.target === target && mount.volume?.subpath === volume?.subpath;
      const other = ownershipOf(index)
        .stacks.get(stackOf(service))
        ?.find(
          (each) =>
            each.id !== service.id &&
            mountsOf(each).some(isSame) &&
            writtenBy(each).some(isSame) &&
            startedTasks(index, each).length > 0,
        )?.spec.name;
      if (other === undefined || PER_SERVICE_TEMPLATE.test(source)) {
        return [];
      }
      const text = `${other} also writes to ${type === 'bind' ? 'directory' : 'volume'} ${source}, which corrupts most databases; if you renamed the service, run "swarm service rm ${other}"`;
      return [warning('second_writer', service, text)];
    },
  );
}

/** A new service that starts empty, although a removed stack has left data under the same key. */
export function startsEmptyWarnings(index: VolumeIndex, service: Service): VolumeWarning[] {
  return (stackOf(service) === undefined ? [] : serviceClaims(service))
    .filter((claim) => isNodeLocal(claim) && !claim.isExternal && !index.copies(claim.name).some(mayHaveData))
    .flatMap((claim) => {
      const { unused, stacks } = ownershipOf(index);
      const formerStackOf = formerStackFinder(service, claim);
      const copy = unused.find((each) => {
        const stack = formerStackOf(each);
        return stack !== undefined && !stacks.has(stack);
      });
      if (copy === undefined) {
        return [];
      }
      const setting = isDataDirectory(copy.name) ? 'x-skep.data_directories' : 'the "name" of the volume';
      const text = `${volumeTitle(claim)} starts without the data that the removed stack ${formerStackOf(copy) ?? ''} left in ${copy.name} on ${copy.nodeName}; to use that data, deploy under the old stack name, or set ${setting}`;
      return [warning('starts_empty', service, text)];
    });
}

/** Returns a function that names the stack in which a copy had the role of this claim. */
function formerStackFinder(service: Service, { name }: VolumeClaim): (copy: Volume) => string | undefined {
  const stack = stackOf(service) ?? '';
  const path = directoryOwnerOf(name, service.spec.labels)?.path;
  const stackIn = (other: string, own: string): string | undefined =>
    own.startsWith(`${stack}_`) && other.endsWith(own.slice(stack.length))
      ? other.slice(0, stack.length - own.length)
      : undefined;
  return ({ name: other, observed, users = [] }) => {
    const owner = observed?.lineage?.owner;
    const userStacks = users.flatMap((user) => stackIn(user.service, service.spec.name) ?? []);
    if (isDataDirectory(other) && owner === undefined) {
      return isDataDirectory(name) && other.endsWith(name.slice(name.lastIndexOf('/')))
        ? userStacks[0]
        : undefined;
    }
    const ofDirectory = owner?.path === path ? owner?.stack : undefined;
    const former = isDataDirectory(other) ? ofDirectory : stackIn(other, name);
    // Keys such as `data` are common, so the service must match too. A new cluster has no bindings.
    return users.length === 0 || userStacks.includes(former ?? '') ? former : undefined;
  };
}
