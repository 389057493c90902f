import { randomBytes } from 'node:crypto';
import { posix } from 'node:path';
import type { Readable } from 'node:stream';

import { SwarmError, newHexId } from '@skep/kernel';
import type { ArchivePool, DirectoryListing } from '@skep/oci';

/** The file operations of `VolumeApi`. Each holds the volume, so its storage stays mounted. */
export abstract class VolumeFiles {
  protected readonly pool: ArchivePool;

  protected constructor(pool: ArchivePool) {
    this.pool = pool;
  }

  abstract acquire(name: string, holder: string): Promise<string>;
  abstract release(name: string, holder: string): Promise<boolean>;

  files(name: string, path: string, entriesMax: number): Promise<DirectoryListing> {
    return this.#whileHeld(name, (root) => this.pool.list({ kind: 'list', root, path, entriesMax }));
  }

  async readFile(
    name: string,
    { path, asTar }: { readonly path: string; readonly asTar: boolean },
  ): Promise<Readable> {
    const { pool } = this;
    if (!asTar) {
      return this.#streamWhileHeld(name, (root) => pool.content({ kind: 'content', root, path }));
    }
    const [found] = await this.#whileHeld(name, (root) => pool.stat({ kind: 'stat', root, paths: [path] }));
    if (found === undefined || found.isDangling) {
      throw new SwarmError('not_found', `${path} not found in this volume`);
    }
    const { resolvedPath } = found;
    const base = posix.basename(resolvedPath) || '.';
    return this.#streamWhileHeld(name, (root) =>
      pool.pack({ kind: 'pack', root, path: resolvedPath, name: base, asLayer: false }),
    );
  }

  async writeFile(name: string, path: string, source: Readable): Promise<void> {
    await this.#whileHeld(name, (root) => this.pool.replace({ kind: 'replace', root, path }, source));
  }

  /** Extracts the tar archive of a volume into a directory. */
  async unpackInto(root: string, tar: Readable): Promise<void> {
    const job = { kind: 'unpack', root, directory: '/', asLayer: false, restoresRoot: true } as const;
    const noLimit = { bytesMax: Number.MAX_SAFE_INTEGER, entriesMax: Number.MAX_SAFE_INTEGER };
    await this.pool.unpack({ ...job, ...noLimit }, { input: tar });
  }

  /** Holds a volume while `work` accesses its files. */
  async #whileHeld<T>(name: string, work: (root: string) => Promise<T>): Promise<T> {
    const holder = newHexId(randomBytes);
    try {
      return await work(await this.acquire(name, holder));
    } finally {
      await this.release(name, holder);
    }
  }

  /** Holds a volume until the stream closes. */
  async #streamWhileHeld(name: string, open: (root: string) => Readable): Promise<Readable> {
    const holder = newHexId(randomBytes);
    try {
      return open(await this.acquire(name, holder)).on('close', () => void this.release(name, holder));
    } catch (error) {
      await this.release(name, holder);
      throw error;
    }
  }
}
