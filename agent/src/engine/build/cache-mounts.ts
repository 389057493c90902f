import { mkdir, readFile, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';

import { isErrno, writeFileAtomically } from '@skep/oci';
import { z } from 'zod';

import { directoryBytes } from '../../volume/local-volumes.ts';
import type { BuildCacheRecord } from '../api/build-api.ts';
import { hashOf, type CacheMount } from './rewrite-scope.ts';

const indexSchema = z.record(
  z.string(),
  z.object({
    description: z.string(),
    createdAtMs: z.number(),
    lastUsedAtMs: z.number(),
    usageCount: z.number(),
    /** Absent: a build has used it since it was measured. */
    sizeBytes: z.number().optional(),
  }),
);
type Index = z.infer<typeof indexSchema>;

/** The files that `RUN --mount=type=cache` keeps from one build to the next, a directory for each mount. */
export class CacheMounts {
  readonly directory: string;
  #turn: Promise<unknown> = Promise.resolve();

  constructor(directory: string) {
    this.directory = directory;
  }

  /** Notes that a build has these mounts. */
  async noteUse(mounts: readonly CacheMount[], nowMs: number): Promise<void> {
    if (mounts.length > 0) {
      await this.#change((index) => noteMounts(index, mounts, nowMs));
    }
  }

  async records(isInUse: boolean): Promise<readonly BuildCacheRecord[]> {
    const index = await this.#change(async (known) => {
      const present: Index = {};
      for (const name of await this.#names()) {
        const path = join(this.directory, name);
        const createdAtMs = (await stat(path)).birthtimeMs;
        const entry = known[name] ?? { description: 'cached mount', ...timesAt(createdAtMs) };
        present[name] = { ...entry, sizeBytes: entry.sizeBytes ?? (await directoryBytes(path)) };
      }
      return present;
    });
    return Object.entries(index).map(([id, { sizeBytes = 0, ...entry }]) => ({
      ...{ id, kind: 'mount', parent: undefined, isInUse, isShared: false, sizeBytes },
      ...entry,
    }));
  }

  /** Removes the files of some; nothing may use them. */
  async remove(ids: readonly string[]): Promise<void> {
    for (const name of (await this.#names()).filter((each) => ids.includes(each))) {
      await rm(join(this.directory, name), { recursive: true, force: true });
    }
  }

  async #names(): Promise<readonly string[]> {
    try {
      return (await readdir(this.directory)).filter((name) => /^[0-9a-f]{16}$/.test(name));
    } catch (error: unknown) {
      if (isErrno(error, 'ENOENT')) {
        return [];
      }
      throw error;
    }
  }

  /** One change after the other, so that none is lost. */
  #change(change: (index: Index) => Index | Promise<Index>): Promise<Index> {
    const path = join(this.directory, 'index.json');
    const work = this.#turn.then(async () => {
      const before = await readIndex(path);
      const after = await change(before);
      if (JSON.stringify(after) !== JSON.stringify(before)) {
        await mkdir(this.directory, { recursive: true, mode: 0o700 });
        await writeFileAtomically(path, JSON.stringify(after));
      }
      return after;
    });
    this.#turn = work.catch(() => undefined);
    return work;
  }
}

async function readIndex(path: string): Promise<Index> {
  try {
    const parsed = indexSchema.safeParse(JSON.parse(await readFile(path, 'utf8')));
    return parsed.success ? parsed.data : {};
  } catch (error: unknown) {
    if (isErrno(error, 'ENOENT') || error instanceof SyntaxError) {
      return {};
    }
    throw error;
  }
}

function timesAt(atMs: number): Pick<Index[string], 'createdAtMs' | 'lastUsedAtMs' | 'usageCount'> {
  return { createdAtMs: atMs, lastUsedAtMs: atMs, usageCount: 1 };
}

/** Notes each mount under all names that builders give its directory: its key, the key's digest, and from 1.40 on that of key and owner. */
export function noteMounts(index: Index, mounts: readonly CacheMount[], nowMs: number): Index {
  const next = { ...index };
  for (const { key, owner, description } of mounts) {
    for (const name of [key, hashOf(key).slice(0, 16), hashOf(`${key}:${owner}`).slice(0, 16)]) {
      const { createdAtMs, usageCount } = next[name] ?? { createdAtMs: nowMs, usageCount: 0 };
      next[name] = { description, createdAtMs, lastUsedAtMs: nowMs, usageCount: usageCount + 1 };
    }
  }
  return next;
}
