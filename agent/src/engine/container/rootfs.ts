import { closeSync, constants, mkdirSync, openSync, rmSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

import { isSwarmError } from '@skep/kernel';

import { MS_RDONLY, mount, unmount } from '../runtime/system-calls.ts';
import type { ContainerRecord } from '../state/container-record.ts';
import type { EngineContext } from '../state/engine-context.ts';
import type { EnginePaths } from '../state/engine-paths.ts';
import { isInitLayer } from './init-layer.ts';

/** mount(2) takes one page of options. */
const OPTION_BYTES_MAX = 4000;
/** Layers are whole copies of changed files here, which `diff`, `commit` and other hosts rely on. */
const OVERLAY_OPTIONS = 'redirect_dir=off,metacopy=off,index=off';

interface Overlay {
  readonly lower: readonly string[];
  readonly upper: string;
  readonly work: string;
  readonly merged: string;
  /** Nothing written needs to last when the host fails: the kernel need not bring it to the disk at the end. */
  readonly isPassing: boolean;
}

/**
 * Mounts a container's root file system and answers its path. Mounted already is fine. With a map of owners the layers
 * lie below it as the container is to see them: they are mounted mapped for a moment, and the overlay keeps what it was
 * given. Its own directory has the owners of the host. `isPassing` is for one that does not outlive this run.
 */
export function mountRootfs(
  { paths, userNamespaces }: Pick<EngineContext, 'paths' | 'userNamespaces'>,
  record: ContainerRecord,
  { isPassing = false }: { readonly isPassing?: boolean } = {},
): string {
  const { root, upper, work, merged } = paths.container(record.id);
  if (isMounted(merged)) {
    return merged;
  }
  withMappedLayers({ paths, userNamespaces }, record, layersOf(record, root), (lower) => {
    mountOverlay({ lower, upper, work, merged, isPassing });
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
  // A mapped directory on the way must have owners that the map knows: the directories above these two need not.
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

/** Mounts what a running container has made of its image, to be read only; the container goes on with its own mount. */
export function mountChanges(paths: EnginePaths, record: ContainerRecord): string {
  const { root, upper, merged } = paths.container(record.id);
  if (!isMounted(merged)) {
    mountReadOnly([upper, ...layersOf(record, root)], merged);
  }
  return merged;
}

export function mountOverlay({ lower, upper, work, merged, isPassing }: Overlay): void {
  const data = `upperdir=${upper},workdir=${work},`;
  // The kernel's mark that such a mount was there: it mounts over none.
  rmSync(join(work, 'work', 'incompat'), { recursive: true, force: true });
  if (isPassing) {
    try {
      mountLayers(lower, merged, { data: `${data}volatile,`, flags: 0 });
      return;
    } catch (error: unknown) {
      // Linux before 5.10 does not know the word.
      if (!isSwarmError(error) || error.details['errno'] !== 'EINVAL') {
        throw error;
      }
    }
  }
  mountLayers(lower, merged, { data, flags: 0 });
}

/** Mounts layers, the highest first, so that nobody can write to them. */
export function mountReadOnly(lower: readonly string[], target: string): void {
  mountLayers(lower, target, { data: '', flags: MS_RDONLY });
}

function mountLayers(
  lower: readonly string[],
  target: string,
  how: { readonly data: string; readonly flags: number },
): void {
  const optionsOver = (layers: readonly string[]): string =>
    `lowerdir=${layers.join(':')},${how.data}${OVERLAY_OPTIONS}`;
  const mountWith = (data: string): void => {
    mount({ source: 'overlay', target, type: 'overlay', flags: how.flags, data });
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
 * Calls back with paths that are short whatever the directories are called, and that last as long as the call: all
 * layers that an image may have fit into the page.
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

/** Unmounts a container's root file system. Idempotent. */
export function unmountRootfs(paths: EnginePaths, containerId: string): void {
  unmount(paths.container(containerId).merged);
}

/** Whether something is mounted on a directory. */
export function isMounted(directory: string): boolean {
  const own = statSync(directory, { throwIfNoEntry: false });
  const parent = statSync(dirname(directory), { throwIfNoEntry: false });
  return own !== undefined && parent !== undefined && own.dev !== parent.dev;
}
