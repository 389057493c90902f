import { existsSync } from 'node:fs';
import { mkdir, readFile, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { Mutex } from '@skep/io/concurrency';
import { writeFileAtomically } from '@skep/io/fs';
import { z } from 'zod';

import { nullIfAbsent } from '../../disk/path-facts.ts';
import { deleteSubvolume, inspectSubvolume } from './btrfs.ts';
import type { SetQuota } from './set-quota.ts';
import { Manifest } from './set-record.ts';

const StoredSnapshot = z.object({
  manifest: Manifest,
  /** The version of the subvolume on this node. */
  version: z.int(),
  /** The last known time at which the primary had this state: by its clock, and at the earliest by this node's. */
  confirmed: z.object({ atMs: z.int(), localMs: z.number() }),
});
export type StoredSnapshot = z.infer<typeof StoredSnapshot>;

const SUBVOLUME = 'data';
const DESCRIPTION = 'snapshot.json';

/**
 * The snapshots of a set. Each has a directory with its subvolume and its description. The description is written last,
 * so a directory without one is a partial or temporary snapshot.
 */
export class SetSnapshots {
  readonly #directory: string;
  readonly #quota: SetQuota;
  /** Newest first. */
  #complete: StoredSnapshot[] = [];
  readonly #deletions = new Mutex();
  readonly #pins = new Set<{ readonly names: readonly string[] }>();

  constructor(root: string, quota: SetQuota) {
    this.#directory = join(root, 'snapshots');
    this.#quota = quota;
  }

  async load(): Promise<void> {
    const found: StoredSnapshot[] = [];
    for (const name of await this.#names()) {
      const text = await readFile(join(this.#directory, name, DESCRIPTION), 'utf8').catch(nullIfAbsent);
      found.push(...(existsSync(this.subvolume(name)) ? parseDescription(text ?? '') : []));
    }
    this.#complete = newestFirst(found);
  }

  /** The complete snapshots, newest first. */
  list(): readonly StoredSnapshot[] {
    return this.#complete;
  }

  find(name: string | undefined): StoredSnapshot | undefined {
    return this.#complete.find(({ manifest }) => manifest.name === name);
  }

  subvolume(name: string): string {
    return join(this.#directory, name, SUBVOLUME);
  }

  /** Keeps snapshots, complete or not, from being deleted. Returns the function that ends this. */
  pin(...names: readonly string[]): () => void {
    const pin = { names };
    this.#pins.add(pin);
    return () => this.#pins.delete(pin);
  }

  /** Creates the empty directory of a pinned snapshot, and returns it. */
  async prepare(name: string): Promise<string> {
    await this.remove(name);
    // Not recursive: that would create the directory on the host if the image is not mounted.
    await mkdir(join(this.#directory, name));
    return join(this.#directory, name);
  }

  /** Marks a snapshot as complete, or updates its time. Its subvolume must be durable. */
  async save(snapshot: Omit<StoredSnapshot, 'version'>): Promise<StoredSnapshot> {
    const { name } = snapshot.manifest;
    const stored = { ...snapshot, version: (await inspectSubvolume(this.subvolume(name))).version };
    await writeFileAtomically(join(this.#directory, name, DESCRIPTION), JSON.stringify(stored));
    this.#complete = newestFirst([
      stored,
      ...this.#complete.filter(({ manifest }) => manifest.name !== name),
    ]);
    return stored;
  }

  /** Deletes all snapshots that are neither kept nor pinned, including partial ones. */
  retain(isKept: (name: string) => boolean): Promise<void> {
    return this.#deletions.run(async () => {
      for (const name of await this.#names()) {
        if (!isKept(name) && ![...this.#pins].some((pin) => pin.names.includes(name))) {
          await this.#remove(name);
        }
      }
    });
  }

  remove(name: string): Promise<void> {
    return this.#deletions.run(() => this.#remove(name));
  }

  async #remove(name: string): Promise<void> {
    const directory = join(this.#directory, name);
    this.#complete = this.#complete.filter(({ manifest }) => manifest.name !== name);
    await rm(join(directory, DESCRIPTION), { force: true });
    // A faulty stream can have created anything.
    for (const entry of (await readdir(directory, { withFileTypes: true }).catch(nullIfAbsent)) ?? []) {
      if (entry.isDirectory()) {
        const path = join(directory, entry.name);
        await this.#quota.forget(path);
        await deleteSubvolume(path).catch(() => rm(path, { recursive: true, force: true }));
      }
    }
    await rm(directory, { recursive: true, force: true });
  }

  async createDirectory(): Promise<void> {
    if (!existsSync(this.#directory)) {
      await mkdir(this.#directory, { mode: 0o700 });
    }
  }

  async #names(): Promise<string[]> {
    return (await readdir(this.#directory).catch(nullIfAbsent)) ?? [];
  }
}

/** A damaged description must not keep the volumes from being mounted. Its snapshot counts as partial. */
function parseDescription(text: string): StoredSnapshot[] {
  try {
    return [StoredSnapshot.parse(JSON.parse(text))];
  } catch {
    return [];
  }
}

const newestFirst = (snapshots: readonly StoredSnapshot[]): StoredSnapshot[] =>
  snapshots.toSorted(({ manifest: a }, { manifest: b }) => b.term - a.term || b.sequence - a.sequence);
