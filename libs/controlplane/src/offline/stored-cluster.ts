import { SwarmError, isSwarmError } from '@skep/kernel';

import { headerOf, isDataLoss, type ArchiveFiles } from '../backups/archive/archive-files.ts';
import { readTarCopy } from '../backups/archive/tar-copies.ts';
import { openBackupFile } from '../backups/format/backup-file.ts';
import { selectCopy, type VolumeQuery } from './select-copy.ts';
import { StoredBackups, type StoredBackup, type StoredCopy } from './stored-backups.ts';
import { readTree, type TreeFile } from './tree-reader.ts';

/** The backups of one cluster in a destination. */
export class StoredCluster {
  readonly id: string;
  /** Newest first. */
  readonly names: readonly string[];
  readonly #files: ArchiveFiles;
  readonly #backups: StoredBackups;

  constructor(files: ArchiveFiles, listing: readonly string[]) {
    this.id = files.clusterId;
    this.#files = files;
    this.#backups = new StoredBackups(files, listing);
    this.names = this.#backups.names;
  }

  /** Returns all backups, newest first, or the named one. */
  async backups(only?: string): Promise<StoredBackup[]> {
    const backups: StoredBackup[] = [];
    for (const name of only === undefined ? this.names : [only]) {
      backups.push(await this.#backups.describe(name));
    }
    return backups;
  }

  /** Returns a state file that the passphrase opens. It never falls back to an older backup. */
  async readState(
    name = this.names[0] ?? '',
  ): Promise<{ readonly name: string; readonly file: Uint8Array; readonly warnings: string[] }> {
    const [newest = name] = this.names;
    const file = await this.#openState(name);
    const { state, reason } = await this.#backups.describe(name);
    const warnings = [
      ...(name === newest ? [] : [`a newer backup exists: ${newest}`]),
      ...(reason === undefined ? [] : [`the cluster state is intact, but the backup is ${state}: ${reason}`]),
    ];
    return { name, file, warnings };
  }

  /** @throws SwarmError as {@link selectCopy}. */
  async findVolume(query: VolumeQuery): Promise<{ readonly copy: StoredCopy; readonly warnings: string[] }> {
    const copies: StoredCopy[] = [];
    for (const backup of query.backup === undefined ? this.names : [query.backup]) {
      copies.push(...(await this.#backups.copiesOf(backup, query.name)));
    }
    const copy = selectCopy(copies, query);
    const isFromEarlier = query.backup === undefined && copy.backup !== this.names[0];
    const warnings = [
      ...(isFromEarlier ? [`the backups after ${copy.backup} have no newer copy of ${copy.name}`] : []),
      ...(copy.damage === undefined ? [] : [`this copy is damaged: ${copy.damage}`]),
    ];
    return { copy, warnings };
  }

  /** Yields a tar archive. A copy by 0.2.0 is stored as one, and `toTar` encodes the others. */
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
