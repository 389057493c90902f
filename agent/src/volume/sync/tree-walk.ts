import { constants, readdirSync, rmdirSync, unlinkSync } from 'node:fs';

import type { TreeEntry } from '@skep/wire';

import { isStagingName } from '../../engine/volume/disk/staging-name.ts';
import { fsPath, hasVanished, inodeKey, mtimeNsOf, statFile } from '../../engine/volume/disk/syscalls.ts';

/** Returns the paths in a directory in descending order, so that `pop` yields them sorted. */
export function listChildren(path: string): string[] {
  try {
    const names = readdirSync(fsPath(path), 'latin1')
      .filter((name) => !isStagingName(name))
      .sort()
      .reverse();
    return path === '' ? names : names.map((name) => `${path}/${name}`);
  } catch (error: unknown) {
    if (path !== '' && hasVanished(error)) {
      return [];
    }
    throw error;
  }
}

/** Emits the basic metadata of each path in the working directory, one path per step. */
export function* listEntries(emit: (entry: TreeEntry) => void): Generator<void> {
  const pending = [''];
  for (let path = pending.pop(); path !== undefined; path = pending.pop()) {
    const stat = statFile(path);
    if (stat !== undefined) {
      const { type, mode, uid, gid, device } = stat;
      const size = type === constants.S_IFREG ? stat.size : 0;
      const omitted = { linkTarget: '', hardLinkTo: '', isSparse: false, xattrs: [] };
      emit({ path, mode, uid, gid, mtimeNs: mtimeNsOf(stat), size, device, ...omitted });
      for (const child of type === constants.S_IFDIR ? listChildren(path) : []) {
        pending.push(child);
      }
    }
    yield;
  }
}

/** Whether `path` is strictly below `directory`. */
export function isBelow(path: string, directory: string): boolean {
  return directory === '' ? path !== '' : path[directory.length] === '/' && path.startsWith(directory);
}

/** Removes a path and everything below it. The root is only emptied. */
export function removeTree(path: string): void {
  const type = statFile(path)?.type;
  if (type === constants.S_IFDIR) {
    for (const child of listChildren(path)) {
      removeTree(child);
    }
    if (path !== '') {
      rmdirSync(fsPath(path));
    }
  } else if (type !== undefined) {
    unlinkSync(fsPath(path));
  }
}

/** Adds up the disk usage of the working directory in time slices. Hard-linked files count once. */
export class UsageCounter {
  bytes = 0;
  readonly #pending = [''];
  readonly #linked = new Set<string>();

  /** Counts for about `durationMs`, and returns whether the count is complete. */
  advance(durationMs: number): boolean {
    const deadline = performance.now() + durationMs;
    for (let path = this.#pending.pop(); path !== undefined; path = this.#pending.pop()) {
      this.#count(path);
      if (performance.now() > deadline) {
        break;
      }
    }
    return this.#pending.length === 0;
  }

  #count(path: string): void {
    const stat = statFile(path);
    if (stat === undefined) {
      return;
    }
    if (stat.type === constants.S_IFDIR) {
      for (const child of listChildren(path)) {
        this.#pending.push(child);
      }
    } else if (stat.linkCount > 1) {
      if (this.#linked.has(inodeKey(stat))) {
        return;
      }
      this.#linked.add(inodeKey(stat));
    }
    this.bytes += stat.diskBytes;
  }
}
