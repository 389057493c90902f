import { closeSync, lstatSync, mkdirSync, openSync, symlinkSync } from 'node:fs';
import { lstat } from 'node:fs/promises';
import { join } from 'node:path';

import { SwarmError } from '@skep/kernel';

/** Programs detect a Docker container by this file. */
const DOCKERENV = '.dockerenv';
/** The runtime mounts file systems here. crun before 1.28 would follow a symbolic link of the image to the host. */
const MOUNT_POINTS: readonly string[] = ['dev', 'proc', 'sys'];
const ETC_FILES: readonly string[] = ['hosts', 'hostname', 'resolv.conf'];

/** The variant of the init layer that also has the files in /etc. */
function withEtc(directory: string): string {
  return `${directory}-etc`;
}

export function isInitLayer(path: string, directory: string): boolean {
  return path === directory || path === withEtc(directory);
}

/**
 * Creates the layer that every container has above its image, like Docker's init layer. Its files are not changes of the
 * container, so `diff` and `commit` leave them out. Idempotent.
 */
export function ensureInitLayer(directory: string): void {
  const touch = (path: string): void => closeSync(openSync(path, 'a', 0o755));
  for (const layer of [directory, withEtc(directory)]) {
    for (const name of MOUNT_POINTS) {
      mkdirSync(join(layer, name), { recursive: true, mode: 0o755 });
    }
    touch(join(layer, DOCKERENV));
  }
  const etc = join(withEtc(directory), 'etc');
  mkdirSync(etc, { recursive: true, mode: 0o755 });
  ETC_FILES.forEach((name) => touch(join(etc, name)));
  if (lstatSync(join(etc, 'mtab'), { throwIfNoEntry: false }) === undefined) {
    symlinkSync('/proc/mounts', join(etc, 'mtab'));
  }
}

/**
 * The lower directories of a new container, uppermost first. A shared layer would hide the owner and mode of the image's
 * /etc, so an image with an unusual /etc gets the variant without it.
 */
export async function withInitLayer(
  layers: readonly string[],
  directory: string,
): Promise<readonly string[]> {
  return [(await hasStandardEtc(layers)) ? withEtc(directory) : directory, ...layers];
}

async function hasStandardEtc(layers: readonly string[]): Promise<boolean> {
  for (const layer of layers) {
    const stats = await lstat(join(layer, 'etc')).catch(() => undefined);
    if (stats !== undefined) {
      return stats.isDirectory() && (stats.mode & 0o7777) === 0o755 && stats.uid === 0 && stats.gid === 0;
    }
  }
  return true;
}

/**
 * Covers what the init layer cannot: a container without that layer, and a link that `docker cp` wrote.
 * @throws SwarmError `failed_precondition` if a mount point of the runtime is a symbolic link.
 */
export function requireMountPoints(rootfs: string, remedy = 'recreate the container'): void {
  const link = MOUNT_POINTS.find(
    (name) => lstatSync(join(rootfs, name), { throwIfNoEntry: false })?.isSymbolicLink() === true,
  );
  if (link !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `/${link} is a symbolic link in this container, but must be a directory: ${remedy}`,
    );
  }
}
