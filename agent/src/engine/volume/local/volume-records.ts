import { rm, rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import { SwarmError } from '@skep/kernel';

import { hasEntries } from '../../../process/optional-files.ts';
import type { StateDb } from '../../state/state-db.ts';
import { newCopyId, type CommittedLineage, type CopyRecord } from '../copies/copy-state.ts';
import type { LineageCommit } from '../copies/copy-tracker.ts';
import { lineagePath, readLineageFile } from '../copies/saved-lineage.ts';
import type { VolumePlugin } from '../plugin/plugin-storage.ts';
import type { VolumeSets } from './set/volume-sets.ts';
import {
  completeSwap,
  isStaged,
  revertSwap,
  stagingPaths,
  type Swap,
  type TransferredVolume,
} from './volume-layout.ts';

export interface VolumeRecord extends CopyRecord {
  readonly labels: Readonly<Record<string, string>>;
  readonly options: Readonly<Record<string, string>>;
  readonly isAnonymous: boolean;
  /** Whether a task has mounted it by name. Absent if unknown, as after a transfer. */
  readonly wasUsedByTask?: boolean | undefined;
  /** Absent for the `local` driver. */
  readonly plugin?: VolumePlugin;
  /**
   * The source of the driver options: a container's mount, or a user who created the volume directly. Absent without
   * options, and if it is unknown.
   */
  readonly origin?: 'mount' | 'user';
}

export interface CommitRequest extends LineageCommit {
  readonly replace: boolean;
  readonly labels: Readonly<Record<string, string>>;
  readonly isInPlace?: boolean | undefined;
}

/** Files that a volume set has put in place. */
export type InstallRequest = LineageCommit & Pick<CommitRequest, 'labels'>;

const kindOf = (record: VolumeRecord | undefined): 'volume' | 'plugin-volume' =>
  record?.plugin === undefined ? 'volume' : 'plugin-volume';

/** The durable records of the volumes, and the commit of staged copies. The caller locks the volume. */
export class VolumeRecords {
  readonly #root: string;
  readonly #db: StateDb;
  readonly #sets: VolumeSets;
  readonly #records = new Map<string, VolumeRecord>();

  constructor(root: string, db: StateDb, sets: VolumeSets) {
    this.#sets = sets;
    this.#root = root;
    this.#db = db;
    for (const [name, value] of [...db.load('plugin-volume'), ...db.load('volume')]) {
      this.#records.set(name, value as VolumeRecord);
    }
  }

  get(name: string): VolumeRecord | undefined {
    return this.#records.get(name);
  }

  list(): VolumeRecord[] {
    return [...this.#records.values()];
  }

  mountpoint(name: string): string {
    return join(this.#root, name, '_data');
  }

  async put(record: VolumeRecord): Promise<void> {
    await this.#db.put(kindOf(record), record.name, record);
    this.#records.set(record.name, record);
  }

  /** Restores the record of a volume from its lineage file, as on a disk from another host. Returns whether it did. */
  async adopt(name: string): Promise<boolean> {
    const file = this.#records.has(name) ? undefined : readLineageFile(this.#root, name);
    if (file !== undefined) {
      const { createdAtMs, labels, copyId, lineage } = file;
      await this.put({
        name,
        createdAtMs,
        labels,
        copyId,
        dataId: lineage.dataId,
        options: {},
        isAnonymous: false,
      });
    }
    return file !== undefined;
  }

  async delete(name: string): Promise<void> {
    // First, or a crash would bring a partly deleted volume back.
    await rm(lineagePath(this.#root, name), { force: true });
    await this.#db.remove(kindOf(this.get(name)), name);
    this.#records.delete(name);
  }

  async removeDirectory(record: VolumeRecord): Promise<void> {
    const directory = join(this.#root, record.name);
    if (record.plugin === undefined) {
      await rm(directory, { recursive: true, force: true });
    } else {
      // Never recursive: if the directory were still mounted, that would delete the plugin's data.
      await rmdir(this.mountpoint(record.name))
        .then(() => rmdir(directory))
        .catch(() => undefined);
    }
  }

  /** Whether the transfer was committed and nothing was staged since. */
  isCommitted(request: TransferredVolume): boolean {
    const record = this.get(request.volume);
    return record?.transferId === request.transferId && !isStaged(stagingPaths(this.#root, request));
  }

  /** Turns the staged copy into the volume. The record is written first, so {@link repair} can finish after a crash. */
  async commit(request: CommitRequest, committed: CommittedLineage): Promise<void> {
    const { volume: name } = request;
    const existing = this.get(name);
    this.#checkCommit(request, existing);
    const record = { ...this.committedRecord(request, committed), swapId: newCopyId() };
    await this.put(record);
    try {
      await this.repair(name);
    } catch (error) {
      if (await revertSwap(this.#swapOf(record))) {
        await (existing === undefined ? this.delete(name) : this.put(existing));
      }
      throw error;
    }
  }

  committedRecord(
    { volume: name, transferId, labels }: InstallRequest,
    committed: CommittedLineage,
  ): VolumeRecord {
    return {
      ...(this.get(name) ?? { name, createdAtMs: Date.now(), options: {}, copyId: newCopyId() }),
      isAnonymous: false,
      wasUsedByTask: undefined,
      labels,
      dataId: committed.lineage.dataId,
      committed,
      transferId,
    };
  }

  /** Finishes the volume's interrupted commit, if there is one, and mounts it if it is in a set. */
  async repair(name: string): Promise<void> {
    const record = this.get(name);
    if (record?.swapId !== undefined) {
      await completeSwap(this.#swapOf(record));
      await this.#sets.attach(name);
      const { swapId: _done, ...rest } = record;
      await this.put(rest);
    }
    await this.#sets.attach(name);
  }

  #swapOf({ name, transferId = '', swapId = '' }: VolumeRecord): Swap {
    const { data } = stagingPaths(this.#root, { transferId, volume: name });
    const live = this.#sets.filesOf(name) ?? this.mountpoint(name);
    return { staged: data, live, replaced: join(dirname(data), `replaced-${swapId}`) };
  }

  #checkCommit(request: CommitRequest, existing: VolumeRecord | undefined): void {
    const { volume: name, transferId, replace } = request;
    if (!isStaged(stagingPaths(this.#root, request))) {
      throw new SwarmError(
        'failed_precondition',
        `the target node has no complete copy of volume ${name}; start the move or restore again`,
      );
    }
    if (existing?.plugin !== undefined || Object.keys(existing?.options ?? {}).length > 0) {
      throw new SwarmError(
        'failed_precondition',
        `volume ${name} on the target node has driver options or a plugin and cannot be replaced; remove it from that node first`,
      );
    }
    if (!replace && existing?.transferId !== transferId && hasEntries(this.mountpoint(name))) {
      throw new SwarmError(
        'already_exists',
        `volume ${name} already has data on the target node; use --replace to overwrite it, or remove it from that node first`,
      );
    }
  }
}
