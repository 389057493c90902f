import { existsSync, renameSync } from 'node:fs';
import { mkdir, readFile, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';

import { Mutex } from '@skep/io/concurrency';
import { z } from 'zod';

import { isDiskFull, isErrno, moveAside, writeFileAtomically } from '@skep/io/fs';
import type { BuildCacheRecord } from '../../api/build-api.ts';
import { directoryBytes } from '../../volume/local/directory-bytes.ts';

const indexSchema = z.record(
  z.string(),
  z.object({
    description: z.string(),
    createdAtMs: z.number(),
    lastUsedAtMs: z.number(),
    usageCount: z.number(),
    /** Absent if a build has used the cache since it was measured. */
    sizeBytes: z.number().optional(),
  }),
);
type Index = z.infer<typeof indexSchema>;

/** The directories of `RUN --mount=type=cache`. Each is named by an id of 16 hexadecimal digits, or 32 in a cache scope. */
export class CacheMounts {
  readonly #directory: string;
  readonly #mutex = new Mutex();

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Returns the directory of a cache. For a new cache, `create` returns a directory that is moved into place. */
  async open(id: string, create: () => Promise<string>): Promise<string> {
    const path = join(this.#directory, id);
    if (!existsSync(path)) {
      await mkdir(this.#directory, { recursive: true, mode: 0o700 });
      const created = await create();
      if (!existsSync(path)) {
        renameSync(created, path);
      }
    }
    return path;
  }

  /** Call after a build, with the description of each cache that it used. */
  async recordUse(used: ReadonlyMap<string, string>, nowMs: number): Promise<void> {
    await this.#update((index) => {
      const next = { ...index };
      for (const [id, description] of used) {
        const { createdAtMs = nowMs, usageCount = 0 } = index[id] ?? {};
        next[id] = { description, createdAtMs, lastUsedAtMs: nowMs, usageCount: usageCount + 1 };
      }
      return next;
    });
  }

  async records(isInUse: (id: string) => boolean): Promise<readonly BuildCacheRecord[]> {
    const index = await this.#update(async (stored) => {
      const present: Index = {};
      const names = existsSync(this.#directory) ? await readdir(this.#directory) : [];
      for (const id of names.filter((name) => /^(?:[0-9a-f]{16}){1,2}$/.test(name))) {
        const path = join(this.#directory, id);
        const createdAtMs = (await stat(path)).birthtimeMs;
        const entry = stored[id] ?? {
          description: 'cached mount',
          createdAtMs,
          lastUsedAtMs: createdAtMs,
          usageCount: 1,
        };
        present[id] = isInUse(id)
          ? entry
          : { ...entry, sizeBytes: entry.sizeBytes ?? (await directoryBytes(path)) };
      }
      return present;
    });
    return Object.entries(index).map(([id, { sizeBytes = 0, ...entry }]) => ({
      id,
      kind: 'mount',
      parent: undefined,
      isInUse: isInUse(id),
      isShared: false,
      sizeBytes,
      ...entry,
    }));
  }

  /** Moves a cache to `trash` before deleting it, so that no build sees a partial one. Returns false if it is in use. */
  remove(id: string, trash: string, isInUse: (id: string) => boolean): Promise<boolean> {
    return this.#mutex.run(async () => {
      if (isInUse(id)) {
        return false;
      }
      const path = join(this.#directory, id);
      if (existsSync(path)) {
        moveAside(path, trash);
      }
      await rm(trash, { recursive: true, force: true });
      return true;
    });
  }

  #update(change: (index: Index) => Index | Promise<Index>): Promise<Index> {
    const path = join(this.#directory, 'index.json');
    return this.#mutex.run(async () => {
      const before = await readIndex(path);
      const after = await change(before);
      if (JSON.stringify(after) !== JSON.stringify(before)) {
        // A full disk must not prevent the prune that frees it.
        await writeFileAtomically(path, JSON.stringify(after)).catch((error: unknown) => {
          if (!isDiskFull(error)) {
            throw error;
          }
        });
      }
      return after;
    });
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
