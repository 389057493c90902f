import { SwarmError, isSwarmError } from '@skep/kernel';
import { isOwnBackup } from '@skep/orchestrator';

import {
  ArchiveFiles,
  headerOf,
  isDataLoss,
  type ArchiveFilesOptions,
} from '../backups/archive/archive-files.ts';
import { nameSegment } from '../backups/archive/archive-names.ts';
import { listStoredBackups } from '../backups/archive/stored-backups.ts';
import { openBackupFile } from '../backups/format/backup-file.ts';
import { readTarCopy } from '../backups/migrations/tar-copies.ts';
import { summarize, type BackupSummary, type StoredCopy } from './backup-summary.ts';
import { selectCopy, type VolumeQuery } from './select-copy.ts';
import { readTree, type TreeFile } from './tree-reader.ts';

/** The backups of one cluster in a destination. */
export class StoredCluster {
  readonly id: string;
  /** Newest first, including backups that have lost their state file. */
  readonly names: readonly string[];
  readonly #files: ArchiveFiles;
  readonly #listing: readonly string[];

  constructor(options: ArchiveFilesOptions, listing: readonly string[]) {
    this.id = options.clusterId;
    this.#files = new ArchiveFiles(options);
    this.#listing = listing;
    const names = new Set(listing.map((file) => file.split('~')[0] ?? ''));
    this.names = [...names]
      .filter((name) => isOwnBackup(this.id, name))
      .sort()
      .reverse();
  }

  /** Returns all backups, newest first, or the named one. It reads no packs, and needs no passphrase. */
  async backups(only = ''): Promise<BackupSummary[]> {
    const listing = this.#listing.filter((file) => file.startsWith(only) || file.endsWith('.pack'));
    const readOnly = (): Promise<void> =>
      Promise.reject(new SwarmError('internal', 'the destination is open for reading'));
    const stored = await listStoredBackups(
      {
        list: () => Promise.resolve(listing),
        read: (file) => this.#files.read(file),
        write: readOnly,
        remove: readOnly,
      },
      this.id,
    );
    return stored.reverse().map((each) => summarize(each, this.id));
  }

  /** Returns a state file that the passphrase opens. It never falls back to an older backup. */
  async readState(
    name = this.names[0] ?? '',
  ): Promise<{ readonly name: string; readonly file: Uint8Array; readonly warnings: string[] }> {
    const [newest = name] = this.names;
    // A status without its state file is either an interrupted backup or a gap in the listing.
    const later = this.#listing.flatMap((each) => /^(.+\.backup)\.status$/.exec(each)?.[1] ?? []);
    await this.#files.assertAbsent(name === newest ? later.filter((each) => each > newest) : []);
    const file = await this.#openState(name);
    const [backup] = await this.backups(name);
    const warnings = [
      ...(name === newest ? [] : [`a newer backup exists: ${newest}`]),
      ...(backup?.reason === undefined
        ? []
        : [`the cluster state is intact, but the backup is ${backup.state}: ${backup.reason}`]),
    ];
    return { name, file, warnings };
  }

  /** @throws SwarmError as {@link selectCopy}. */
  async findVolume(query: VolumeQuery): Promise<{ readonly copy: StoredCopy; readonly warnings: string[] }> {
    // An unreadable head has only the shortened name.
    const names = [query.name, nameSegment(query.name)];
    const copies = (await this.backups(query.backup)).flatMap((backup) =>
      backup.copies.filter(({ kind, name }) => kind === 'volume' && names.includes(name)),
    );
    const copy = selectCopy(copies, query);
    const isFromEarlier = query.backup === undefined && copy.backup !== this.names[0];
    const warnings = [
      ...(isFromEarlier ? [`the backups after ${copy.backup} have no newer copy of ${copy.name}`] : []),
      ...(copy.damage === undefined ? [] : [`this copy is damaged: ${copy.damage}`]),
    ];
    return { copy, warnings };
  }

  /** Yields a tar archive. `toTar` encodes a copy that is not stored as one. */
  async *readVolume(
    copy: StoredCopy,
    toTar: (tree: AsyncIterable<TreeFile>) => AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array, void, void> {
    const files = this.#files;
    try {
      yield* copy.format === 'tar'
        ? readTarCopy(files, copy)
        : toTar(readTree(files, (await files.openCopy(copy)).head));
    } catch (error) {
      throw unusable(error, `cannot extract from ${copy.backup}`, 'choose another backup with --from');
    }
  }

  async #openState(name: string): Promise<Uint8Array> {
    try {
      const file = await this.#files.read(name);
      // Distinguishes a file that is not a backup from a wrong passphrase.
      headerOf(file);
      await openBackupFile(file, this.#files.key);
      return file;
    } catch (error) {
      const older = this.names.find((each) => each < name);
      const remedy =
        older === undefined
          ? 'no older backup exists'
          : `to restore an older state, name its backup, such as ${older}`;
      throw unusable(error, `cannot restore ${name}`, remedy);
    }
  }
}

/** Adds the remedy to damage or a wrong passphrase. An unreachable destination is no reason to use older data. */
function unusable(error: unknown, action: string, remedy: string): unknown {
  if (!isSwarmError(error) || !(isDataLoss(error) || error.code === 'invalid_argument')) {
    return error;
  }
  const code = isDataLoss(error) ? 'data_loss' : error.code;
  return new SwarmError(code, `${action}: ${error.message.replace(/^(file|passphrase): /, '')} (${remedy})`, {
    cause: error,
  });
}
