import { lstat, readdir, realpath } from 'node:fs/promises';
import { join } from 'node:path';

import { getXattr } from '@skep/io/syscalls';
import type { FilesystemChange } from '../../api/container-api.ts';

const CHANGES_MAX = 200_000;

/**
 * Files that the engine mounts into each container. The runtime creates empty mount points for them in the upper layer.
 */
const ENGINE_FILES: readonly string[] = ['/etc/hosts', '/etc/hostname', '/etc/resolv.conf'];

/** Returns the paths that are in an upper layer only as mount points. */
export function mountPointPaths(mountTargets: readonly string[]): readonly string[] {
  return [...ENGINE_FILES, ...mountTargets];
}

/** Compares a container's upper layer with its image. As in Docker, a mount point that the image lacks is a change. */
export async function listChanges(upper: string, lower: readonly string[]): Promise<FilesystemChange[]> {
  const changes: FilesystemChange[] = [];
  const walk = async (relative: string, isParentOpaque: boolean): Promise<void> => {
    const directory = join(upper, relative);
    // A directory that was removed and created again hides the image's files without whiteouts.
    const isOpaque = isParentOpaque || isOpaqueDirectory(directory);
    const layers = isOpaque ? [upper, ...lower] : [upper];
    const names = await Promise.all(layers.map((layer) => namesIn(layer, relative)));
    for (const name of [...new Set(names.flat())].sort()) {
      const path = `${relative}/${name}`;
      if (changes.length >= CHANGES_MAX) {
        return;
      }
      const stats = await lstat(join(upper, path)).catch(() => undefined);
      const isBelow = await existsBelow(lower, path);
      if (stats === undefined || (stats.isCharacterDevice() && stats.rdev === 0)) {
        if (isBelow) {
          changes.push({ path, kind: 'deleted' });
        }
      } else if (!ENGINE_FILES.includes(path) || stats.size > 0) {
        changes.push({ path, kind: isBelow ? 'modified' : 'added' });
        if (stats.isDirectory()) {
          await walk(path, isOpaque);
        }
      }
    }
  };
  await walk('', false);
  // The runtime may have copied /etc up only to create the engine's files.
  return changes.filter(({ path }, index) => path !== '/etc' || changes[index + 1]?.path.startsWith('/etc/'));
}

function isOpaqueDirectory(path: string): boolean {
  return getXattr(path, 'trusted.overlay.opaque')?.toString() === 'y';
}

/** Lists a directory of a layer, without following the layer's symbolic links. */
async function namesIn(layer: string, relative: string): Promise<string[]> {
  const path = join(await realpath(layer), relative);
  return (await realpath(path).catch(() => undefined)) === path ? readdir(path).catch(() => []) : [];
}

/** Whether a path exists in the merged view of layers (uppermost first). A whiteout hides the layers below it. */
export async function existsBelow(lower: readonly string[], path: string): Promise<boolean> {
  for (const layer of lower) {
    const stats = await lstat(join(layer, path)).catch(() => undefined);
    if (stats !== undefined) {
      return !(stats.isCharacterDevice() && stats.rdev === 0);
    }
  }
  return false;
}
