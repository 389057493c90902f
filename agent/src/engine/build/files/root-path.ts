import { chmodSync, lchownSync, lstatSync, mkdirSync, type Stats } from 'node:fs';

import { isErrno } from '@skep/io/fs';
import { rawPath, readLink } from '@skep/io/raw-path';
import { SwarmError } from '@skep/kernel';

import type { Owner } from './file-job.ts';

const LINKS_MAX = 255;

/** `lstat`, with undefined for a path that does not exist or leads through a file. */
export function statOf(path: string): Stats | undefined {
  try {
    return lstatSync(rawPath(path || '/'), { throwIfNoEntry: false });
  } catch (error: unknown) {
    if (isErrno(error, 'ENOTDIR')) {
      return undefined;
    }
    throw error;
  }
}

/**
 * Resolves symbolic links as if `root` were `/`, and returns a path that starts with `root`. Unlike the kernel's
 * resolution, it allows missing components. Nothing else may change the tree while the result is in use.
 */
export function resolveInRoot(root: string, path: string): string {
  const resolved: string[] = [];
  const remaining = path.split('/').reverse();
  let links = 0;
  for (let name = remaining.pop(); name !== undefined; name = remaining.pop()) {
    if (name === '' || name === '.') {
      continue;
    }
    const full = [root, ...resolved, name].join('/');
    if (name === '..') {
      resolved.pop();
    } else if (statOf(full)?.isSymbolicLink() === true) {
      links += 1;
      if (links > LINKS_MAX) {
        throw new SwarmError('failed_precondition', `${path}: too many links`);
      }
      const target = readLink(full);
      resolved.length = target.startsWith('/') ? 0 : resolved.length;
      remaining.push(...target.split('/').reverse());
    } else {
      resolved.push(name);
    }
  }
  return [root, ...resolved].join('/');
}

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
