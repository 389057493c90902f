import { chmodSync, mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import type { BuildCacheRecord, ListedFile } from '../../api/build-api.ts';

const COPIES_MAX = 64;
/** Limits the memory for file versions. */
const FILES_MAX = 100_000;

/** The files that a client sent for an earlier build, or a download with its ETag as the version. */
export interface ContextCopy {
  readonly directory: string;
  readonly description?: string;
  readonly versions: FileVersions;
  /** The content keys of inputs that were computed since the last change. */
  readonly digests: Map<string, string>;
  readonly sizeBytes: number;
  readonly createdAtMs: number;
  readonly lastUsedAtMs: number;
  readonly usageCount: number;
}

/** Keeps build contexts and downloads until the daemon exits, so that only changed files are transferred. */
export class ContextCopies {
  readonly #directory: string;
  /** The least recently used comes first. */
  readonly #idle = new Map<string, ContextCopy>();
  readonly #discarded: string[] = [];

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Gives a copy to one build. A concurrent build of the same context gets an empty one. */
  take(key: string, nowMs: number): ContextCopy {
    const copy = this.#idle.get(key) ?? this.#create(nowMs);
    this.#idle.delete(key);
    return { ...copy, lastUsedAtMs: nowMs, usageCount: copy.usageCount + 1 };
  }

  keep(key: string, copy: ContextCopy): void {
    this.#evict(key);
    this.#idle.set(key, copy);
    let files = [...this.#idle.values()].reduce((sum, { versions }) => sum + versions.size, 0);
    for (const [oldest, { versions }] of this.#idle) {
      if (this.#idle.size > COPIES_MAX || files > FILES_MAX) {
        files -= versions.size;
        this.#evict(oldest);
      }
    }
  }

  discard({ directory }: ContextCopy): void {
    this.#discarded.push(directory);
  }

  records(): readonly BuildCacheRecord[] {
    return [...this.#idle].map(([id, { description, sizeBytes, createdAtMs, lastUsedAtMs, usageCount }]) => ({
      id,
      sizeBytes,
      createdAtMs,
      lastUsedAtMs,
      usageCount,
      isInUse: false,
      isShared: false,
      kind: 'context',
      parent: undefined,
      description: description ?? 'local source for context',
    }));
  }

  /** Deletes the files of these copies, and of all that were discarded. */
  async remove(keys: readonly string[]): Promise<void> {
    keys.forEach((key) => this.#evict(key));
    for (const directory of this.#discarded.splice(0)) {
      await rm(directory, { recursive: true, force: true });
    }
  }

  #evict(key: string): void {
    const copy = this.#idle.get(key);
    if (copy !== undefined) {
      this.#idle.delete(key);
      this.discard(copy);
    }
  }

  #create(nowMs: number): ContextCopy {
    const directory = mkdtempSync(join(this.#directory, 'context-'));
    chmodSync(directory, 0o755);
    const usage = { createdAtMs: nowMs, lastUsedAtMs: nowMs, usageCount: 0 };
    return { directory, versions: new Map(), digests: new Map(), sizeBytes: 0, ...usage };
  }
}

/** The version of each file in a copy of a context, by path. */
export type FileVersions = ReadonlyMap<string, string | undefined>;

export interface ContextChanges {
  readonly removed: readonly string[];
  readonly requested: ReadonlySet<string>;
}

/** Compares the copy of a context with what the client has now. */
export function contextChanges(cached: FileVersions, listing: readonly ListedFile[]): ContextChanges {
  const listed = new Set(listing.map(({ path }) => path));
  const removed = [...cached.keys()].filter((path) => !listed.has(path));
  const isChanged = ({ path, version }: ListedFile): boolean =>
    version === undefined || cached.get(path) !== version;
  const isCurrent = removed.length === 0 && !listing.some(isChanged);
  // Replacing a file changes the time of its directory and separates it from its hard links.
  const requested = isCurrent ? [] : listing.filter((file) => !file.hasContent || isChanged(file));
  return { removed, requested: new Set(requested.map(({ path }) => path)) };
}
