import { lstatSync, rmdirSync, unlinkSync, utimesSync } from 'node:fs';

import { rawPath, readNames } from '@skep/io/raw-path';
import { resolveInRoot, statOf } from '@skep/oci/confined';
import { makeDirectories, missingPaths, parentOf } from '../files/root-path.ts';

/** Returns the paths that exist only for the sake of mounts, the innermost first. */
export function prepareMountStubs(root: string, targets: readonly string[]): readonly string[] {
  const resolved = targets.map((target) => resolveInRoot(root, target));
  const stubs = [...new Set(resolved.flatMap(missingPaths))].sort((a, b) => b.length - a.length);
  // These can remain in the image, and crun would create them with the sticky bit.
  const parents = stubs.filter((path) => !resolved.includes(path)).map((path) => path.slice(root.length));
  for (const path of ['/dev', '/proc', '/sys', ...parents]) {
    makeDirectories(root, path, undefined);
  }
  return stubs;
}

/** Removes the stubs that are still empty, so that they do not end up in the layer. The step must have exited. */
export function removeMountStubs(root: string, stubs: readonly string[]): void {
  // The step may have replaced a parent directory by a symbolic link.
  for (const stub of stubs.filter((path) => resolveInRoot(root, path.slice(root.length)) === path)) {
    const stats = statOf(stub);
    if (stats !== undefined && (stats.isDirectory() ? readNames(stub).length : stats.size) === 0) {
      const parent = rawPath(parentOf(stub));
      const { atime, mtime } = lstatSync(parent);
      (stats.isDirectory() ? rmdirSync : unlinkSync)(rawPath(stub));
      utimesSync(parent, atime, mtime);
    }
  }
}
