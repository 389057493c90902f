import { closeSync, constants, mkdirSync, openSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

import { removeTreeSync } from '@skep/io/fs';
import { isSwarmError } from '@skep/kernel';

import type { EngineContext } from '../../context/engine-context.ts';
import { MS_RDONLY, mount } from '../../runtime/system-calls.ts';
import type { ContainerRecord } from '../../state/container-record.ts';
import type { EnginePaths } from '../../state/engine-paths.ts';
import { isInitLayer } from './init-layer.ts';

/** mount(2) limits the options to one page. */
const OPTION_BYTES_MAX = 4000;
/** Makes the upper layer hold complete copies of changed files, which `diff`, `commit` and other hosts rely on. */
const OVERLAY_OPTIONS = 'redirect_dir=off,metacopy=off,index=off';

interface Overlay {
  readonly lower: readonly string[];
  readonly upper: string;
  readonly work: string;
  readonly merged: string;
  /** Mount with `volatile`: the data need not survive a host crash, so the kernel skips the sync at unmount. */
  readonly isVolatile: boolean;
}

/**
 * Mounts a container's root filesystem and returns its path. Idempotent. With an ID mapping, the lower layers are
 * temporary ID-mapped mounts, which the overlay keeps referencing; the upper directory stores host IDs. Set `isVolatile`
 * for a container that does not outlive this run.
 */
export function mountRootfs(
  { paths, userNamespaces }: Pick<EngineContext, 'paths' | 'userNamespaces'>,
  record: ContainerRecord,
  { isVolatile = false }: { readonly isVolatile?: boolean } = {},
): string {
  const { root, upper, work, merged } = paths.container(record.id);
  if (isMounted(merged)) {
    return merged;
  }
  withMappedLayers({ paths, userNamespaces }, record, layersOf(record, root), (lower) => {
    mountOverlay({ lower, upper, work, merged, isVolatile });
  });
  return merged;
}

/** Calls `use` with paths that show the layers with the owners of the container's user namespace. */
export function withMappedLayers(
  { paths, userNamespaces }: Pick<EngineContext, 'paths' | 'userNamespaces'>,
  { id, idMap }: Pick<ContainerRecord, 'id' | 'idMap'>,
  lower: readonly string[],
  use: (lower: readonly string[]) => void,
): void {
  if (idMap === undefined) {
    use(lower);
    return;
  }
  // Every directory on a path through an ID-mapped mount needs a mapped owner, so map only the layers' immediate
  // parents.
  const trees = [
    ...new Set(lower.map((path) => (isInitLayer(path, paths.initLayer) ? path : dirname(path)))),
  ];
  userNamespaces.mounted(idMap, { sources: trees, target: paths.container(id).mapped }, (targets) => {
    const below = lower.map((path) => {
      const index = trees.findIndex((tree) => path === tree || dirname(path) === tree);
      return join(targets[index] ?? '', relative(trees[index] ?? '', path));
    });
    use(below);
  });
}

function layersOf({ lower }: ContainerRecord, root: string): readonly string[] {
  if (lower.length > 0) {
    return lower;
  }
  const empty = join(root, 'empty');
  mkdirSync(empty, { recursive: true });
  return [empty];
}

/** Mounts a second, read-only view of a running container's root filesystem. */
export function mountChanges(paths: EnginePaths, record: ContainerRecord): string {
  const { root, upper, merged } = paths.container(record.id);
  if (!isMounted(merged)) {
    mountReadOnly([upper, ...layersOf(record, root)], merged);
  }
  return merged;
}

export function mountOverlay({ lower, upper, work, merged, isVolatile }: Overlay): void {
  const data = `upperdir=${upper},workdir=${work},`;
  // A volatile mount leaves this marker, and the kernel rejects the next mount while it exists.
  removeTreeSync(join(work, 'work', 'incompat'));
  if (isVolatile) {
    try {
      mountLayers(lower, merged, { data: `${data}volatile,`, flags: 0 });
      return;
    } catch (error: unknown) {
      // Linux before 5.10 does not support `volatile`.
      if (!isSwarmError(error) || error.details['errno'] !== 'EINVAL') {
        throw error;
      }
    }
  }
  mountLayers(lower, merged, { data, flags: 0 });
}

/** Mounts layers read-only, uppermost first. */
export function mountReadOnly(lower: readonly string[], target: string): void {
  mountLayers(lower, target, { data: '', flags: MS_RDONLY });
}

function mountLayers(
  lower: readonly string[],
  target: string,
  options: { readonly data: string; readonly flags: number },
): void {
  const optionsOver = (layers: readonly string[]): string =>
    `lowerdir=${layers.join(':')},${options.data}${OVERLAY_OPTIONS}`;
  const mountWith = (data: string): void => {
    mount({ source: 'overlay', target, type: 'overlay', flags: options.flags, data });
  };
  const data = optionsOver(lower);
  if (data.length <= OPTION_BYTES_MAX) {
    mountWith(data);
  } else {
    withShortPaths(lower, (paths) => {
      mountWith(optionsOver(paths));
    });
  }
}

/**
 * Calls `use` with short /proc/self/fd aliases of the directories, so that the maximum number of layers fits in the
 * mount options. The aliases are valid only during the call.
 */
function withShortPaths(directories: readonly string[], use: (paths: readonly string[]) => void): void {
  const opened: number[] = [];
  try {
    for (const directory of directories) {
      opened.push(openSync(directory, constants.O_RDONLY | constants.O_DIRECTORY));
    }
    use(opened.map((fd) => `/proc/self/fd/${String(fd)}`));
  } finally {
    opened.forEach((fd) => {
      closeSync(fd);
    });
  }
}

export function isMounted(directory: string): boolean {
  const stats = statSync(directory, { throwIfNoEntry: false });
  const parent = statSync(dirname(directory), { throwIfNoEntry: false });
  return stats !== undefined && parent !== undefined && stats.dev !== parent.dev;
}
