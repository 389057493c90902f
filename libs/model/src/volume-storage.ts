// The console imports this module, so it must not load zod.
import type { Mount } from './container-spec.ts';
import type { Labels } from './meta.ts';
import type { ServiceSpec } from './service.ts';
import type { VolumeStorage } from './volume.ts';

/** On a volume, or on a service for all of its volumes: the data may be lost, so it does not bind a task to a node. */
export const DISPOSABLE_LABEL = 'skep.disposable';
/** On a service: two of its tasks may write to one volume at the same time, so `start-first` stays in effect. */
export const CONCURRENT_WRITES_LABEL = 'skep.concurrent-writes';
/** On a service: the host paths that hold its data, separated by commas. Compose files set it for `./data` mounts. */
export const DATA_DIRECTORIES_LABEL = 'skep.data-directories';

const NETWORK_TYPES = /^(?:nfs4?|cifs|smb3|smbfs|ceph|glusterfs|lustre|9p|virtiofs|fuse\..+)$/;

/** Whether a label is present and not switched off. */
export function isLabelSet(labels: Labels | undefined, name: string): boolean {
  const value = labels?.[name];
  return value !== undefined && !['false', '0', 'no', 'off'].includes(value.toLowerCase());
}

/** Classifies a volume of the `local` driver by its options and labels. */
export function volumeStorageOf(
  options: Readonly<Record<string, string>> = {},
  labels?: Labels,
): VolumeStorage {
  const { type } = options;
  if (type !== undefined && NETWORK_TYPES.test(type)) {
    return 'network';
  }
  if (type === 'tmpfs' || type === 'ramfs' || isLabelSet(labels, DISPOSABLE_LABEL)) {
    return 'disposable';
  }
  return type === undefined ? 'local' : 'device';
}

/** Whether a claim or copy has data that exists on one node only. */
export const isNodeLocal = ({ storage }: { readonly storage: VolumeStorage }): boolean =>
  storage === 'local' || storage === 'device';

/** Classifies the storage behind a mount. A volume plugin counts as network storage. */
export function mountStorageOf({ volume = {} }: Mount, serviceLabels: Labels | undefined): VolumeStorage {
  const { labels, driver } = volume;
  const isPlugin = driver !== undefined && !['', 'local', 'default'].includes(driver.name);
  const storage = isPlugin ? 'network' : volumeStorageOf(driver?.options, labels);
  return isNodeLocal({ storage }) && isLabelSet(serviceLabels, DISPOSABLE_LABEL) ? 'disposable' : storage;
}

export function formatDataDirectories(paths: readonly string[]): string {
  return paths.map((path) => path.replaceAll('%', '%25').replaceAll(',', '%2C')).join(',');
}

/** Returns the data directory of a service that contains a host path, if any. */
export function dataDirectoryOf(source: string, serviceLabels: Labels | undefined): string | undefined {
  return (serviceLabels?.[DATA_DIRECTORIES_LABEL] ?? '')
    .split(',')
    .map((path) => path.trim().replaceAll('%2C', ',').replaceAll('%25', '%').replace(/\/+$/, ''))
    .find((path) => path.startsWith('/') && `${source}/`.startsWith(`${path}/`));
}

/**
 * Whether an old and a new task of a service must not write to this storage at the same time. Several replicas on one
 * network volume write concurrently anyway.
 */
export function needsExclusiveWriter(
  storage: VolumeStorage,
  { labels, mode }: Pick<ServiceSpec, 'labels' | 'mode'>,
): boolean {
  const hasOneTask =
    mode.type === 'replicated'
      ? mode.replicas <= 1
      : mode.type === 'replicated-job' && Math.min(mode.maxConcurrent, mode.totalCompletions) <= 1;
  return (
    !isLabelSet(labels, CONCURRENT_WRITES_LABEL) &&
    (isNodeLocal({ storage }) || (storage === 'network' && hasOneTask))
  );
}
