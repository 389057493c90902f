import { PLUGIN_STORAGE_LABEL, isNetworkFileSystem, type Labels } from '@skep/model';

import type { MountEntry } from './mount-table.ts';
import type { PluginScope } from './plugin-client.ts';

/** The plugin that stores a volume. */
export interface VolumePlugin {
  readonly driver: string;
  readonly scope: PluginScope;
  /** The plugin had the volume already, and this node does not know its options. */
  readonly isDiscovered?: boolean;
}

/** The part of a volume's record that its plugin needs. */
export interface PluginVolume {
  readonly name: string;
  readonly labels: Labels;
  readonly options: Readonly<Record<string, string>>;
  readonly plugin: VolumePlugin;
}

const isRemote = ({ point, type }: MountEntry): boolean =>
  point !== '/' && (type === 'fuse' || isNetworkFileSystem(type));

/**
 * Returns why the path that a plugin returned is not the volume's storage. If the plugin's mount does not propagate to
 * this mount namespace, the path is an empty directory on the node's disk, and writes to it would be lost.
 */
export function unmountedPathProblem(
  { name, labels, plugin }: PluginVolume,
  { path, mount }: { readonly path: string; readonly mount: MountEntry },
): string | undefined {
  // Some plugins return a directory inside the mount, such as /var/lib/rexray/volumes/NAME/data.
  const isDedicated = mount.point !== '/' && (mount.point === path || mount.point.split('/').at(-1) === name);
  return isDedicated || isRemote(mount) || labels[PLUGIN_STORAGE_LABEL] === 'directory'
    ? undefined
    : `volume plugin ${plugin.driver} has no mount at ${path} that swarmd can see; run the plugin in the host's mount ` +
        `namespace with shared propagation (mount --make-rshared /), or if it stores plain directories, set the ` +
        `volume label ${PLUGIN_STORAGE_LABEL}=directory`;
}

/** Returns why a task must not use a mounted volume: the scheduler assumes shared storage, but it may be a local disk. */
export function undeclaredStorageProblem(
  { name, labels, plugin }: PluginVolume,
  mount: MountEntry,
): string | undefined {
  return plugin.scope === 'global' || isRemote(mount) || labels[PLUGIN_STORAGE_LABEL] !== undefined
    ? undefined
    : `volume ${name} is a local ${mount.type} file system; set its label ${PLUGIN_STORAGE_LABEL} to "node" to keep ` +
        `tasks on this node, or to "shared" if plugin ${plugin.driver} provides the same data on every node`;
}
