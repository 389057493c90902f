import type { BackupState, DataClock } from '@skep/model';
import { backupTimeOf, isOwnBackup } from '@skep/orchestrator';

import { isDataLoss, type ArchiveFiles } from '../backups/archive/archive-files.ts';
import {
  dataFilesOf,
  describeCopy,
  headFileName,
  headNames,
  scopeOf,
  type CopyId,
  type HeadName,
} from '../backups/archive/archive-names.ts';
import { isTarCopyComplete } from '../backups/archive/tar-copies.ts';
import { tarCopies } from '../backups/archive/tar-names.ts';

/** A volume, data directory or image in a backup. */
export interface StoredCopy extends CopyId {
  readonly format: 'chunks' | 'tar';
  readonly dataId?: string | undefined;
  readonly clock?: DataClock | undefined;
  readonly sizeBytes?: number | undefined;
  readonly damage?: string | undefined;
}

export interface StoredBackup {
  readonly name: string;
  readonly clusterId: string;
  readonly createdAtMs: number;
  /** It has only the volumes of this stack. */
  readonly stack?: string | undefined;
  /** `unknown`: no file is missing, but the cluster recorded no state. */
  readonly state: BackupState | 'unknown';
  readonly reason?: string | undefined;
  readonly copies: readonly StoredCopy[];
}

/** Describes the backups of a cluster without the passphrase. It includes damaged copies, and reads no packs. */
export class StoredBackups {
  /** Newest first, including those that have lost their state file. */
  readonly names: readonly string[];
  readonly #files: ArchiveFiles;
  readonly #present: ReadonlySet<string>;
  readonly #byBackup: ReadonlyMap<string, string[]>;

  constructor(files: ArchiveFiles, listing: readonly string[]) {
    this.#files = files;
    this.#present = new Set(listing);
    this.#byBackup = Map.groupBy(listing, (file) => file.split('~')[0] ?? '');
    this.names = [...this.#byBackup.keys()]
      .filter((name) => isOwnBackup(files.clusterId, name))
      .sort()
      .reverse();
  }

  async describe(name: string): Promise<StoredBackup> {
    const copies = await this.copiesOf(name);
    const [reason] = [
      ...(this.#present.has(name) ? [] : ['the state file is missing']),
      ...copies.flatMap((copy) =>
        copy.damage === undefined ? [] : [`${describeCopy(copy)}: ${copy.damage}`],
      ),
    ];
    const state = reason === undefined ? 'unknown' : 'damaged';
    return { name, clusterId: this.#files.clusterId, createdAtMs: backupTimeOf(name), state, reason, copies };
  }

  /** Returns all copies in a backup, or those of one volume. */
  async copiesOf(backup: string, volume?: string): Promise<StoredCopy[]> {
    const listing = this.#byBackup.get(backup) ?? [];
    const copies: StoredCopy[] = [];
    for (const head of headNames(listing).reverse()) {
      if (volume === undefined || head.scope === scopeOf({ kind: 'volume', name: volume })) {
        copies.push(await this.#readHead({ ...head, name: volume ?? head.name }));
      }
    }
    for (const tar of tarCopies(listing)) {
      const copy = { ...tar.copy, kind: 'volume', format: 'tar' } as const;
      if (copy.name === (volume ?? copy.name) && !this.#present.has(headFileName(copy))) {
        const isComplete = await isTarCopyComplete(this.#files, tar);
        copies.push(isComplete ? copy : { ...copy, damage: 'a part is missing or damaged' });
      }
    }
    return copies;
  }

  async #readHead({ file, scope: _scope, ...id }: HeadName): Promise<StoredCopy> {
    try {
      const head = await this.#files.peekHead(file);
      const { node, name, dataId, sizeBytes } = head;
      const missing = dataFilesOf(this.#files.clusterId, head).find((each) => !this.#present.has(each));
      const damage = missing && `${missing} is missing`;
      return { ...id, format: 'chunks', node, name, dataId: dataId || undefined, sizeBytes, damage };
    } catch (error) {
      if (!isDataLoss(error)) {
        throw error;
      }
      return { ...id, format: 'chunks', damage: `${file} is unreadable` };
    }
  }
}
