import { setImmediate } from 'node:timers/promises';

import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';
import { backupNamePrefix } from '@skep/orchestrator';

import type { BackupStorage } from '../backup-storage.ts';
import {
  openBackupFile,
  readBackupHeader,
  type ArchiveHead,
  type BackupHeader,
  type BackupKey,
} from '../format/backup-file.ts';
import { dataFileName, describeCopy, headFileName, scopeOf, type CopyId } from './archive-names.ts';

/** The longest time that archive work blocks the event loop, apart from encrypting a pack. */
const TIME_SLICE_MS = 10;

export type BackupStamp = Pick<BackupHeader, 'logIndex' | 'createdAtMs'>;

export interface OpenedHead {
  readonly head: ArchiveHead;
  readonly header: BackupHeader;
  readonly data: Uint8Array;
}

export interface ArchiveFilesOptions {
  readonly storage: BackupStorage;
  readonly clusterId: string;
  readonly key: BackupKey;
  readonly signal?: AbortSignal | undefined;
  /** `bytes` counts the file data processed since the last call. It is 0 while other work makes progress. */
  readonly onProgress?: ((progress: { current: string; bytes: number }) => void) | undefined;
}

/** Verified and cancellable access to the files of a cluster in the backup destination. */
export class ArchiveFiles {
  readonly clusterId: string;
  readonly key: BackupKey;
  readonly #options: ArchiveFilesOptions;
  #yieldedAtMs = performance.now();

  constructor(options: ArchiveFilesOptions) {
    this.clusterId = options.clusterId;
    this.key = options.key;
    this.#options = options;
  }

  throwIfAborted(): void {
    this.#options.signal?.throwIfAborted();
  }

  /** With 0 bytes, it only shows that the work is not stalled. */
  report(current: string, bytes: number): void {
    this.#options.onProgress?.({ current, bytes });
  }

  /** Yields to the event loop when the time slice is used up. */
  async yieldIfDue(): Promise<void> {
    if (performance.now() - this.#yieldedAtMs > TIME_SLICE_MS) {
      await setImmediate();
      this.#yieldedAtMs = performance.now();
    }
    this.throwIfAborted();
  }

  async list(prefix = backupNamePrefix(this.clusterId)): Promise<string[]> {
    this.throwIfAborted();
    return this.#options.storage.list(prefix);
  }

  async read(name: string): Promise<Uint8Array> {
    this.throwIfAborted();
    return this.#options.storage.read(name);
  }

  /** Reads the files that a listing lacked. @throws SwarmError `unavailable` if one exists. See {@link isShortListing}. */
  async assertAbsent(names: Iterable<string>): Promise<void> {
    for (const name of names) {
      try {
        await this.read(name);
      } catch (error) {
        if (isSwarmError(error, 'not_found')) {
          continue;
        }
        throw error;
      }
      throw new SwarmError(
        'unavailable',
        `the listing of the backup destination is incomplete: it lacks ${name}, which exists; try again, or check the server`,
        { details: { isShortListing: true } },
      );
    }
  }

  async remove(name: string): Promise<void> {
    this.throwIfAborted();
    await this.#options.storage.remove(name);
  }

  /** Removes files after a failure. Errors are ignored, because the next prune removes what is left. */
  async discard(names: Iterable<string>): Promise<void> {
    try {
      for (const name of names) {
        await this.remove(name);
      }
    } catch {
      // The caller reports the original failure.
    }
  }

  async write(name: string, file: Buffer): Promise<void> {
    this.throwIfAborted();
    await this.#options.storage.write(name, file);
    if (!file.equals(await this.read(name))) {
      throw new SwarmError(
        'data_loss',
        `verification of ${name} failed: the data read back differs from the data written`,
      );
    }
  }

  /** Reads a head without the passphrase. Only its checksum is verified. */
  async peekHead(file: string): Promise<ArchiveHead> {
    const bytes = await this.read(file);
    return this.#headOf(file, headerOf(bytes));
  }

  async openHead(file: string): Promise<OpenedHead> {
    const { header, data } = await this.#open(file);
    return { head: this.#headOf(file, header), header, data };
  }

  /** Opens the head of a copy. @throws SwarmError `data_loss` that names the copy. */
  openCopy(copy: CopyId): Promise<OpenedHead> {
    const file = headFileName(copy);
    return wrapDataLoss(copy, file, this.openHead(file));
  }

  /** Reads a pack or manifest part of a copy. @throws SwarmError `data_loss` that names the copy. */
  readData(copy: CopyId, type: 'pack' | 'manifest', id: string): Promise<Uint8Array> {
    const file = dataFileName(this.clusterId, scopeOf(copy), id);
    const opened = this.#open(file).then(
      ({ header: { archive }, data }) => {
        if (archive?.type !== type || archive.id !== id) {
          throw replacedFileError();
        }
        return data;
      },
      (error: unknown) => {
        // The passphrase has opened the head, so it is the file that is wrong.
        throw isSwarmError(error, 'invalid_argument') ? replacedFileError() : error;
      },
    );
    return wrapDataLoss(copy, file, opened);
  }

  async #open(file: string): Promise<Omit<OpenedHead, 'head'>> {
    const bytes = await this.read(file);
    return openBackupFile(bytes, this.key).catch((error: unknown) => {
      // Distinguishes a file that is not a backup from a wrong passphrase.
      headerOf(bytes);
      throw error;
    });
  }

  #headOf(file: string, { archive, clusterId }: BackupHeader): ArchiveHead {
    if (archive?.type !== 'head' || clusterId !== this.clusterId || headFileName(archive) !== file) {
      throw replacedFileError();
    }
    return archive;
  }
}

export function isShortListing(error: unknown): boolean {
  return isSwarmError(error) && error.details['isShortListing'] === true;
}

/** Whether an error means that a file is missing or damaged, as opposed to an unreachable destination. */
export function isDataLoss(error: unknown): boolean {
  return isSwarmError(error, 'not_found') || isSwarmError(error, 'data_loss');
}

/** @throws SwarmError `data_loss` for a damaged file, also when it is not recognizable as a backup. */
export function headerOf(bytes: Uint8Array): BackupHeader {
  try {
    return readBackupHeader(bytes);
  } catch (error) {
    throw isSwarmError(error, 'invalid_argument')
      ? new SwarmError('data_loss', 'the file is damaged')
      : error;
  }
}

/** Turns a missing or damaged file into a `data_loss` error that names the copy. */
export async function wrapDataLoss<T>(copy: CopyId, file: string, reading: Promise<T>): Promise<T> {
  try {
    return await reading;
  } catch (error) {
    throw isDataLoss(error)
      ? new SwarmError('data_loss', `${describeCopy(copy)}: ${file}: ${errorMessage(error)}`, {
          cause: error,
          details: { file },
        })
      : error;
  }
}

function replacedFileError(): SwarmError {
  return new SwarmError('data_loss', 'the file was replaced by a different one');
}
