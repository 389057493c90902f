import { chmodSync, lchownSync, lstatSync, mkdirSync } from 'node:fs';

import { rawPath } from '@skep/io/raw-path';
import { SwarmError } from '@skep/kernel';
import { resolveInRoot, statOf } from '@skep/oci/confined';

import type { Owner } from './file-job.ts';

export function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/'));
}

/** A resolved path and its ancestors, as far as they do not exist. The outermost comes first. */
export function missingPaths(resolved: string): readonly string[] {
  return statOf(resolved) === undefined ? [...missingPaths(parentOf(resolved)), resolved] : [];
}

/** Creates a directory inside `root` and returns its resolved path. Only new directories get the owner. */
export function makeDirectories(root: string, path: string, owner: Owner | undefined): string {
  const resolved = resolveInRoot(root, path);
  const missing = missingPaths(resolved);
  const existing = missing[0] === undefined ? resolved : parentOf(missing[0]);
  if (statOf(existing)?.isDirectory() !== true) {
    throw new SwarmError('failed_precondition', `mkdir ${existing.slice(root.length)}: not a directory`);
  }
  for (const directory of missing.map(rawPath)) {
    mkdirSync(directory);
    // A new directory inherits the setgid bit.
    chmodSync(directory, 0o755 | (lstatSync(directory).mode & 0o2000));
    if (owner !== undefined) {
      lchownSync(directory, owner.uid, owner.gid);
    }
  }
  return resolved;
}
