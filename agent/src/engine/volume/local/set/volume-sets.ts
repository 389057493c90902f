import { randomBytes } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import { KeyedMutex } from '@skep/io/concurrency';
import { SwarmError, errorMessage } from '@skep/kernel';
import { VolumeSetId, isDataDirectory } from '@skep/model';
import type { Logger } from 'pino';

import { readDirectoryOrEmpty } from '../../../../process/optional-files.ts';
import { describeCopy } from '../../copies/copy-names.ts';
import type { CopyDisk } from '../../copies/copy-state.ts';
import { STAGING_PREFIX } from '../../disk/staging-name.ts';
import { createStagingIn } from '../directory/directory-staging.ts';
import { stagingPaths, type TransferredVolume } from '../volume-layout.ts';
import { flushFileSystem, runProgram } from './btrfs.ts';
import type { Departure, SetEntry } from './set-record.ts';
import { VolumeSet, directoryNameOf } from './volume-set.ts';

const TEMPORARY_PREFIX = '.temporary-';

export interface Located {
  readonly set: VolumeSet;
  readonly entry: SetEntry;
}

/** The volume sets of this node, and what the operations on a single volume need to know about them. */
export class VolumeSets {
  readonly #root: string;
  readonly #directory: string;
  readonly #log: Logger;
  readonly #sets = new Map<string, VolumeSet>();
  /** Orders the creation and deletion of each set. */
  readonly #lifecycle = new KeyedMutex();
  readonly #listeners = new Set<() => void>();

  /** `root` is the directory of the volumes. No volume name starts with a dot. */
  constructor(root: string, log: Logger) {
    this.#root = root;
    this.#directory = join(realpathSync(root), '.sets');
    this.#log = log;
  }

  /** Reads the records. The members of a set whose record is damaged stay unmounted, and its files are kept. */
  async load(): Promise<void> {
    for (const name of readDirectoryOrEmpty(this.#directory)) {
      const path = join(this.#directory, name);
      try {
        if (name.startsWith(TEMPORARY_PREFIX)) {
          await rm(path, { recursive: true, force: true });
        } else if (VolumeSetId.safeParse(name).success) {
          this.#sets.set(name, await VolumeSet.load(path));
        }
      } catch (error) {
        this.#log.error({ path, err: errorMessage(error) }, 'failed to load a volume set');
      }
    }
  }

  list(): VolumeSet[] {
    return [...this.#sets.values()];
  }

  get(id: string): VolumeSet | undefined {
    return this.#sets.get(id);
  }

  /** While a volume changes sets, both have an entry, and the one that it arrives in counts. */
  locate(name: string): Located | undefined {
    const found = this.list().flatMap((set) => {
      const entry = set.entry(name);
      return entry === undefined ? [] : { set, entry };
    });
    return found.find(({ entry }) => entry.arrival !== undefined) ?? found[0];
  }

  /** The ID of the set of which a volume is a member. */
  setIdOf(name: string): string | undefined {
    const found = this.locate(name);
    return found?.entry.isAside === true ? undefined : found?.set.id;
  }

  /** The directory inside a set that holds the files of a volume. */
  filesOf(name: string): string | undefined {
    const found = this.locate(name);
    return found?.set.filesOf(found.entry);
  }

  /** Calls `listener` when sets or their members may have changed. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  notify(): void {
    this.#listeners.forEach((listener) => listener());
  }

  /** Runs `work` with the lock of a set, which is created if needed. If `work` leaves the set unused, it is deleted. */
  async withSet<T>(id: string, work: (set: VolumeSet) => Promise<T>): Promise<T> {
    try {
      return await this.#lifecycle.run(id, async () => {
        const set =
          this.#sets.get(id) ?? (await VolumeSet.create(join(this.#directory, id), this.#temporary()));
        this.#sets.set(id, set);
        return set.lock.run(() => work(set));
      });
    } finally {
      await this.#deleteIfUnused(id);
    }
  }

  /** Deletes what a set no longer needs, or all of it. */
  async tidy(set: VolumeSet): Promise<void> {
    if (this.#sets.get(set.id) !== set) {
      return;
    }
    // Only the mounted image shows whether a transfer stages files in it. A damaged one can still be deleted.
    await set.lock.run(() => set.mount()).catch(() => undefined);
    await this.#deleteIfUnused(set.id);
    await set.lock.run(async () => {
      if (this.#sets.get(set.id) === set && (await set.disk.isMounted())) {
        await set.collectGarbage();
        await set.applyLimit();
      }
    });
  }

  /** Mounts a volume if it is in a set. @throws SwarmError `failed_precondition` if that fails. */
  async attach(name: string): Promise<void> {
    const found = this.locate(name);
    if (found === undefined || (await found.set.isAttached(found.entry))) {
      return;
    }
    const { set } = found;
    const attach = async (): Promise<void> => {
      const entry = set.entry(name);
      if (entry?.arrival !== undefined) {
        throw new Error('its files are not in place yet');
      }
      await (entry && set.attach(entry));
    };
    await set.lock.run(attach).catch((cause: unknown) => {
      const message = `cannot mount ${describeCopy(name)} from volume set ${set.id}: ${errorMessage(cause)}`;
      throw new SwarmError('failed_precondition', message, { cause });
    });
  }

  /** Adapts the access to a copy that is in a set: it is missing while it is not mounted. */
  diskOf(disk: CopyDisk): CopyDisk {
    const { name } = disk.record;
    const found = this.locate(name);
    if (found === undefined) {
      return disk;
    }
    const isAttached = (): Promise<boolean> => found.set.isAttached(found.entry);
    return {
      ...disk,
      mustExist: true,
      read: async (known, isPoll) => {
        const reading = await disk.read(known, isPoll);
        return (await isAttached()) ? reading : { ...reading, facts: null };
      },
      // The attribute of a directory would be a write to the set, which no standby has.
      ...(isDataDirectory(name) && { save: () => Promise.resolve(undefined) }),
      recreate: async (state) => {
        await this.attach(name).catch(() => this.remove(name));
        await disk.recreate?.(state);
      },
    };
  }

  /**
   * Creates the staging directory of a transfer in the set `setId`, or else in the set that has the volume, because a
   * commit renames it. Returns false if there is neither.
   */
  async prepareStaging(id: TransferredVolume & { readonly setId?: string | undefined }): Promise<boolean> {
    const { directory } = stagingPaths(this.#root, id);
    const files = this.filesOf(id.volume);
    const setId = id.setId ?? this.locate(id.volume)?.set.id;
    if (setId !== undefined) {
      await this.withSet(setId, async (set) => {
        await (id.setId === undefined ? set.mount() : set.openForMembers());
        await createStagingIn(
          directory,
          id.setId === undefined && files !== undefined ? dirname(files) : set.live,
        );
        await set.applyLimit();
      });
    }
    return setId !== undefined;
  }

  /** Takes a volume out of its set, and deletes its files. An empty directory stays at its path. */
  async remove(name: string, from = this.locate(name)?.set): Promise<void> {
    await (from && this.#leave(from, name));
  }

  /** Takes a data directory out of its set, and leaves a plain copy of its files at its path. */
  async export(name: string): Promise<void> {
    const found = this.locate(name);
    if (found === undefined) {
      return;
    }
    const { set, entry } = found;
    await this.attach(name);
    // The name is the same for each attempt, so that a crash leaks no copy.
    const copy = join(dirname(set.mountPointOf(entry)), STAGING_PREFIX + directoryNameOf(name).slice(0, 16));
    const args = ['--archive', '--reflink=auto', '--no-target-directory', set.filesOf(entry), copy];
    await rm(copy, { recursive: true, force: true });
    try {
      await runProgram(`copy directory ${name} out of its volume set`, 'cp', args);
      await flushFileSystem(copy);
    } catch (error) {
      await rm(copy, { recursive: true, force: true });
      throw error;
    }
    await this.#leave(set, name, copy);
  }

  /** Unmounts a former entry, runs `forget`, and makes its files garbage. */
  async depart(set: VolumeSet, departure: Departure, forget?: () => Promise<void>): Promise<void> {
    const isPending = (): boolean => set.record.departures.includes(departure);
    await set.lock.run(() => (isPending() ? set.detach(departure) : undefined));
    await (isPending() ? forget?.() : undefined);
    await set.update(({ departures, garbage }) => ({
      departures: departures.filter((each) => each !== departure),
      garbage: isPending() ? [...garbage, departure.directory] : garbage,
    }));
    this.notify();
  }

  async #leave(set: VolumeSet, name: string, copy?: string): Promise<void> {
    const entry = set.entry(name);
    if (entry !== undefined) {
      const departure = { ...entry, copy };
      await set.update(({ entries, departures }) => ({
        entries: entries.filter((each) => each.name !== name),
        departures: [...departures, departure],
      }));
      await this.depart(set, departure);
      await this.#deleteIfUnused(set.id);
      // Deleting many files takes long. The garbage is recorded, so a failed attempt is repeated.
      this.tidy(set).catch((error: unknown) => {
        this.#log.warn({ setId: set.id, err: errorMessage(error) }, 'failed to delete the files of a volume');
      });
    }
  }

  #deleteIfUnused(id: string): Promise<void> {
    return this.#lifecycle.run(id, async () => {
      const set = this.#sets.get(id);
      await set?.lock.run(async () => {
        if (set.isUnused()) {
          await set.destroy(this.#temporary());
          this.#sets.delete(id);
          this.notify();
        }
      });
    });
  }

  #temporary(): string {
    return join(this.#directory, TEMPORARY_PREFIX + randomBytes(8).toString('hex'));
  }
}
