// The console imports this module, so it must not load zod.
import type { Labels } from '../base/meta.ts';
import type { Mount } from '../containers/container-spec.ts';
import type { VolumeStorage } from '../volumes/volume.ts';
import type { ServiceSpec } from './service.ts';

/** On a volume, or on a service for all of its volumes: the data may be lost, so it does not bind a task to a node. */
export const DISPOSABLE_LABEL = 'skep.disposable';
/** On a service: two of its tasks may write to one volume at the same time, so `start-first` stays in effect. */
export const CONCURRENT_WRITES_LABEL = 'skep.concurrent-writes';
/** On a plugin volume: where the plugin stores the data. `node` and `directory` bind tasks to the node. */
export const PLUGIN_STORAGE_LABEL = 'skep.plugin.storage';

const NETWORK_TYPES = /^(?:nfs4?|cifs|smb3|smbfs|ceph|glusterfs|lustre|9p|virtiofs|fuse\..+)$/;

export const isNetworkFileSystem = (type: string): boolean => NETWORK_TYPES.test(type);

/** Whether a volume driver is a plugin, unlike the built-in `local` driver. */
export const isPluginDriver = (driver = ''): boolean => !['', 'local', 'default'].includes(driver);

/** Returns why no node can ever have a volume driver. Only managed plugins have a repository or a tag in their name. */
export function volumeDriverProblem(driver: string): string | undefined {
  const quoted = JSON.stringify(driver.slice(0, 100));
  if (/[/:]/.test(driver)) {
    const example = driver.includes('rclone')
      ? '"rclone serve docker" and driver "rclone"'
      : 'driver "NAME" for /run/docker/plugins/NAME.sock';
    return `volume driver ${quoted} is a managed plugin, which Skep cannot run; run the plugin as a host service and use the name of its socket, such as ${example}`;
  }
  return driver === '' || /^[a-zA-Z0-9][\w.-]{0,99}$/.test(driver)
    ? undefined
    : `volume driver ${quoted} is not a valid name; use up to 100 letters, digits, "_", "." and "-"`;
}

/** Whether a label is present and not switched off. */
export function isLabelSet(labels: Labels | undefined, name: string): boolean {
  const value = labels?.[name];
  return value !== undefined && !['false', '0', 'no', 'off'].includes(value.toLowerCase());
}

/** Classifies a volume. That of a plugin counts as network storage, unless its label says otherwise. */
export function volumeStorageOf(
  options: Readonly<Record<string, string>> = {},
  labels?: Labels,
  driver?: string,
): VolumeStorage {
  if (isPluginDriver(driver)) {
    return (labels?.[PLUGIN_STORAGE_LABEL] ?? 'shared') === 'shared' ? 'network' : 'device';
  }
  const { type } = options;
  if (type !== undefined && isNetworkFileSystem(type)) {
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

/** Classifies the storage behind a mount. */
export function mountStorageOf({ volume = {} }: Mount, serviceLabels: Labels | undefined): VolumeStorage {
  const { labels, driver } = volume;
  const storage = volumeStorageOf(driver?.options, labels, driver?.name);
  return isNodeLocal({ storage }) && isLabelSet(serviceLabels, DISPOSABLE_LABEL) ? 'disposable' : storage;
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
