import { readdirSync, realpathSync, statSync, type Stats } from 'node:fs';
import { join } from 'node:path';

import { formatListing } from '@skep/compose';

type Listing = Parameters<typeof formatListing>[0];

/** Above the limit for a stack. A longer listing ends with `hasMore`. */
const FILES_MAX = 200;
/** Bounds the time spent in a large data directory. */
const ENTRIES_MAX = 10_000;

/**
 * Lists the file or directory that a service mounts. Follows symlinks only within the directory, and skips sockets,
 * devices and unreadable entries. Returns undefined if the path does not exist.
 */
export function listMounted(path: string): Uint8Array | undefined {
  const stats = statOf(path);
  if (stats?.isFile() === true) {
    return formatListing([toEntry('', stats)]);
  }
  return stats?.isDirectory() === true ? formatListing(filesOf(realpathSync(path))) : undefined;
}

function filesOf(root: string): Listing {
  const found: Listing[number][] = [];
  // Detects symlink loops.
  const ancestors = new Set<string>();
  let entries = 0;
  const visit = (folder: string, prefix: string): void => {
    const real = realpathSync(folder);
    if (ancestors.has(real)) {
      return;
    }
    ancestors.add(real);
    for (const name of namesIn(folder)) {
      entries += 1;
      if (found.length >= FILES_MAX || entries > ENTRIES_MAX) {
        const last = found.at(-1);
        if (last !== undefined) {
          last.hasMore = true;
        }
        break;
      }
      const path = join(folder, name);
      const stats = isInside(root, path) ? statOf(path) : undefined;
      if (stats?.isFile() === true) {
        found.push(toEntry(`${prefix}${name}`, stats));
      } else if (stats?.isDirectory() === true) {
        visit(path, `${prefix}${name}/`);
      }
    }
    ancestors.delete(real);
  };
  visit(root, '');
  return found;
}

function toEntry(path: string, { size, mode, uid, gid }: Stats): Listing[number] {
  return { path, size, mode: mode & 0o7777, uid, gid };
}

/** Returns undefined for a missing file or a dangling symlink. */
function statOf(path: string): Stats | undefined {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

function isInside(root: string, path: string): boolean {
  try {
    return realpathSync(path).startsWith(root === '/' ? root : `${root}/`);
  } catch {
    return false;
  }
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder).sort();
  } catch {
    return [];
  }
}
