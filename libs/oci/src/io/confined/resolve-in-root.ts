import { lstatSync, type Stats } from 'node:fs';

import { isErrno } from '@skep/io/fs';
import { rawPath, readLink } from '@skep/io/raw-path';
import { SwarmError } from '@skep/kernel';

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
