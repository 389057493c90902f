import { existsSync } from 'node:fs';
import { chmod, chown, lstat, mkdir, realpath, rename } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';

import { KeyedMutex } from '@skep/io/concurrency';
import { syncDirectory } from '@skep/io/fs';
import { SwarmError, errorMessage } from '@skep/kernel';
import { isDataDirectory } from '@skep/model';
import { SET_VOLUMES_MAX } from '@skep/wire';
import type { Logger } from 'pino';

import { hasEntries } from '../../../../process/optional-files.ts';
import { describeCopy, isWithin } from '../../copies/copy-names.ts';
import { newCopyId, type CopyRecord } from '../../copies/copy-state.ts';
import type { CopyTracker } from '../../copies/copy-tracker.ts';
import { nullIfAbsent, readFacts } from '../../disk/path-facts.ts';
import { mountContaining } from '../../plugin/mount-table.ts';
import type { DataDirectories } from '../directory/data-directories.ts';
import { createStagingIn } from '../directory/directory-staging.ts';
import type { VolumeGate } from '../volume-gate.ts';
import { isStaged, stagingPaths, type TransferredVolume } from '../volume-layout.ts';
import type { InstallRequest, VolumeRecord } from '../volume-records.ts';
import { flushFileSystem } from './btrfs.ts';
import type { Arrival, SetEntry } from './set-record.ts';
import { memberDirectory, type VolumeSet } from './volume-set.ts';
import type { VolumeSets } from './volume-sets.ts';

/** After a failure, such as that of a damaged image, the periodic recovery of a set pauses for this long. */
const RETRY_MS = 10_000;

const NEVER = new AbortController().signal;

/** The volumes of the host, as a change of members needs them. */
interface HostVolumes {
  readonly root: string;
  readonly sets: VolumeSets;
  readonly gate: VolumeGate;
  readonly copies: CopyTracker;
  readonly directories: DataDirectories;
  record(name: string): VolumeRecord | undefined;
  mountpoint(name: string): string;
  isHeld(name: string): boolean;
  interrupted(): readonly CopyRecord[];
  install(request: InstallRequest): Promise<void>;
  drop(name: string): Promise<void>;
}

/** Moves volumes into and out of sets. Each change is recorded in the set first, and {@link finish} performs it. */
export class SetMembers {
  readonly #volumes: HostVolumes;
  readonly #log: Logger;
  readonly #finishing = new KeyedMutex();
  readonly #failures = new WeakMap<VolumeSet, { readonly atMs: number; readonly message: string }>();

  constructor(volumes: HostVolumes, log: Logger) {
    this.#volumes = volumes;
    this.#log = log;
  }

  /** Finishes interrupted changes, and mounts what is not mounted. Never rejects. */
  async recover(): Promise<void> {
    const recoveries = this.#volumes.sets.list().map(async (set) => {
      const failure = this.#failures.get(set);
      if (failure === undefined || performance.now() - failure.atMs > RETRY_MS) {
        await this.finish(set).catch((error: unknown) => {
          const level = errorMessage(error) === failure?.message ? 'debug' : 'error';
          this.#log[level]({ setId: set.id, err: errorMessage(error) }, 'failed to mount a volume set');
        });
      }
    });
    await Promise.all(recoveries);
  }

  /** Why the last attempt to mount the set or one of its volumes failed. */
  failureOf(set: VolumeSet): string | undefined {
    return this.#failures.get(set)?.message;
  }

  /** Runs `work` while no container starts on the volumes. @throws SwarmError if one holds them already. */
  whileUnused<T>(names: readonly string[], work: () => Promise<T>): Promise<T> {
    return this.#volumes.gate.block(names, NEVER, () => {
      const held = names.find((name) => this.#volumes.isHeld(name));
      if (held !== undefined) {
        const message = `${describeCopy(held)} is in use by a container; stop it and try again`;
        throw new SwarmError('failed_precondition', message, { temporary: true });
      }
      return work();
    });
  }

  /**
   * Returns the entry that a member would have, and whether its path has files now.
   * @throws SwarmError `failed_precondition` if it cannot be in a set.
   */
  async plan(name: string): Promise<{ readonly entry: SetEntry; readonly hasData: boolean }> {
    const { sets, directories } = this.#volumes;
    const entry = { name, directory: memberDirectory(name) };
    const refusal = (problem: string): SwarmError =>
      new SwarmError('failed_precondition', `${describeCopy(name)} cannot be in a volume set: ${problem}`);
    if (!isDataDirectory(name)) {
      const record = this.#volumes.record(name);
      if (record?.plugin !== undefined || Object.keys(record?.options ?? {}).length > 0) {
        throw refusal('it has driver options or a plugin on this node');
      }
      const path = this.#volumes.mountpoint(name);
      const real = await realpath(path).catch(nullIfAbsent);
      const usual = join(await realpath(this.#volumes.root), name, '_data');
      if (
        real !== null &&
        (real !== usual || (!sets.locate(name) && mountContaining(real)?.point === real))
      ) {
        throw refusal('its directory is a mount point or a symbolic link');
      }
      return { entry, hasData: hasEntries(path) };
    }
    const { real, mounts, hasData } = await directories.locate(name, 'replace');
    const other = sets
      .list()
      .flatMap(({ record }) => record.entries)
      .find((each) => each.name !== name && each.realPath !== undefined && isWithin(real, each.realPath));
    if (other !== undefined) {
      throw refusal(`it is inside directory ${other.name}, which is in a set`);
    }
    if (sets.locate(name) === undefined && mounts.some(({ point }) => point === real)) {
      throw refusal('it is a mount point; use a directory below it, or a named volume');
    }
    return { entry: { ...entry, realPath: real }, hasData };
  }

  /** Puts empty volumes into a set. Returns false, and changes nothing, if one has files. */
  addEmpty(setId: string, names: readonly string[], sizeBytes: number | undefined): Promise<boolean> {
    return this.whileUnused(names, async () => {
      const plans = await Promise.all(names.map((name) => this.plan(name)));
      if (plans.some(({ hasData }) => hasData)) {
        return false;
      }
      const arrival = { transferId: newCopyId() };
      const entries = plans.map(({ entry }) => ({ ...entry, arrival }));
      await this.#add(setId, entries, sizeBytes, async (set) => {
        for (const entry of entries) {
          const { uid, gid, mode } = await lstat(set.mountPointOf(entry));
          await mkdir(set.filesOf(entry), { recursive: true });
          await chown(set.filesOf(entry), uid, gid);
          await chmod(set.filesOf(entry), mode);
        }
        await flushFileSystem(set.live);
      });
      return true;
    });
  }

  /** Turns the staged copy of a conversion into a member. Record and lineage of the volume stay. Idempotent. */
  async convert(setId: string, id: TransferredVolume): Promise<void> {
    const { sets, root, copies } = this.#volumes;
    const { volume: name, transferId } = id;
    const current = sets.locate(name);
    if (current?.set.id === setId && current.entry.isAside !== true) {
      await this.finish(current.set);
      return;
    }
    await this.whileUnused([name], async () => {
      const paths = stagingPaths(root, id);
      const set = sets.get(setId);
      const staged = isStaged(paths) && set !== undefined ? await realpath(paths.data) : '';
      if (set === undefined || dirname(dirname(staged)) !== set.live || current?.set === set) {
        const message = `volume set ${setId} has no complete copy of ${describeCopy(name)}; convert it again`;
        throw new SwarmError('failed_precondition', message);
      }
      if (!copies.isTracked(name)) {
        throw new SwarmError('not_found', `this node has no local copy of ${describeCopy(name)}`);
      }
      const arrival = { transferId, replaces: true, staged: relative(set.disk.root, staged) };
      await this.#add(setId, [{ ...(await this.plan(name)).entry, arrival }], undefined);
    });
  }

  /** Performs the recorded departures and arrivals of a set, and mounts its entries. Idempotent. */
  finish(set: VolumeSet): Promise<void> {
    return this.#finishing.run(set.id, async () => {
      try {
        await this.#finish(set);
        this.#failures.delete(set);
      } catch (error) {
        this.#failures.set(set, { atMs: performance.now(), message: errorMessage(error) });
        throw error;
      }
    });
  }

  /** Finishes the arrivals of a transfer. Its temporary files must not change before that. */
  async finishTransfer(transferId: string): Promise<void> {
    for (const set of this.#volumes.sets.list()) {
      if (set.record.entries.some(({ arrival }) => arrival?.transferId === transferId)) {
        await this.finish(set);
      }
    }
  }

  async #add(
    setId: string,
    entries: readonly SetEntry[],
    sizeBytes: number | undefined,
    createFiles?: (set: VolumeSet) => Promise<void>,
  ): Promise<void> {
    const existing = this.#volumes.sets.get(setId);
    // A former member with the same name must have left.
    await (existing && this.finish(existing));
    const joined = await this.#volumes.sets.withSet(setId, async (set) => {
      if (set.members.length + entries.length > SET_VOLUMES_MAX) {
        throw new SwarmError(
          'failed_precondition',
          `a volume set holds at most ${String(SET_VOLUMES_MAX)} volumes`,
        );
      }
      await set.openForMembers();
      if (set.record.garbage.length > 0) {
        await set.collectGarbage();
        await set.openForMembers();
      }
      await createFiles?.(set);
      await set.update((record) => ({
        entries: [...record.entries, ...entries],
        role:
          record.role.type === 'primary'
            ? record.role
            : { type: 'primary', term: 0, standbyIds: [], sizeBytes },
      }));
      return set;
    });
    await this.finish(joined);
    await joined.lock.run(() => joined.applyLimit());
  }

  async #finish(set: VolumeSet): Promise<void> {
    const { sets } = this.#volumes;
    if (sets.get(set.id) !== set) {
      return;
    }
    await set.ensureMounted();
    for (const departure of set.record.departures) {
      const forget = (): Promise<void> => this.#volumes.drop(departure.name);
      await sets.depart(set, departure, departure.isForgotten === true ? forget : undefined);
    }
    // One volume that cannot be mounted does not keep the others from it.
    const results = await Promise.allSettled(
      set.record.entries.map(async (entry) => {
        await (entry.arrival && this.#arrive(set, entry, entry.arrival));
        // An arrival in another set mounts the volume itself, as does the commit of a restore.
        const isSettled = !this.#volumes.interrupted().some(({ name }) => name === entry.name);
        await (isSettled && sets.locate(entry.name)?.set === set ? sets.attach(entry.name) : undefined);
        if (entry.arrival !== undefined) {
          await this.#volumes.copies.update(entry.name);
          sets.notify();
        }
      }),
    );
    const failed = results.find((result) => result.status === 'rejected');
    if (failed !== undefined) {
      throw failed.reason;
    }
  }

  async #arrive(set: VolumeSet, entry: SetEntry, arrival: Arrival): Promise<void> {
    const { transferId, staged, commit } = arrival;
    const { sets } = this.#volumes;
    const { name } = entry;
    if (staged !== undefined && existsSync(set.filesOf({ directory: staged }))) {
      await rename(set.filesOf({ directory: staged }), set.filesOf(entry));
    }
    if (staged !== undefined) {
      await flushFileSystem(set.live);
    }
    // The files that it replaces go only if these exist.
    await lstat(set.filesOf(entry));
    for (const former of sets.list().filter((each) => each !== set)) {
      await sets.remove(name, former);
    }
    await this.#displace(set.mountPointOf(entry), name, arrival);
    if (commit !== undefined) {
      await this.#volumes.install({ ...commit, transferId, volume: name });
    }
    await set.update(({ entries }) => ({
      entries: entries.map((each) => (each.name === name ? { ...each, arrival: undefined } : each)),
    }));
  }

  /** Makes the plain files at a path part of the temporary files of a transfer. */
  async #displace(path: string, volume: string, { transferId, replaces }: Arrival): Promise<void> {
    if ((await readFacts(path).catch(nullIfAbsent))?.hasData !== true) {
      return;
    }
    if (replaces !== true) {
      throw new SwarmError('already_exists', `${path} has other files; move them away`);
    }
    const { displaced } = stagingPaths(this.#volumes.root, { transferId, volume });
    await mkdir(displaced, { recursive: true, mode: 0o700 });
    await rename(path, join(await createStagingIn(displaced, dirname(path)), newCopyId()));
    await syncDirectory(dirname(path));
  }
}
