import { createHash } from 'node:crypto';

import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';
import type { BackupDestinationSpec, SavedHistory, SavedImage } from '@skep/model';
import type { BackupDamage, BackupStatus } from '@skep/orchestrator';

import type { NodeVolumes } from '../../cluster/broker/node-volumes.ts';
import type { ReadsState } from '../../consensus/state/state-access.ts';
import { copiesUsing } from './archive/archive-catalog.ts';
import { headerOf } from './archive/archive-files.ts';
import type { CopyId } from './archive/archive-names.ts';
import { prune, type PruneRequest } from './archive/archive-prune.ts';
import { replicate } from './archive/replicate.ts';
import {
  listContents,
  readStatus,
  statusFileName,
  type ArchiveContents,
  type KnownBackup,
} from './archive/stored-backups.ts';
import { VolumeArchive } from './archive/volume-archive.ts';
import type { VolumeSelection } from './archive/volume-selection.ts';
import type {
  BackupDestination,
  DestinationAccess,
  ImageToSave,
  VerifiedState,
} from './backup-destination.ts';
import type { BackupStorage } from './backup-storage.ts';
import type { Backup } from './create-backup.ts';
import { inspectBackup, readSavedState, type SavedState } from './format/inspect-backup.ts';

/** What the manager process provides for backups. */
export interface BackupHostPorts {
  /** `attempts` limits the retries of each request. */
  openStorage(
    place: BackupDestinationSpec,
    options: { readonly signal: AbortSignal; readonly attempts?: number },
  ): BackupStorage;
  /** Never rejects: `saved` has the error. Both fields are absent if the manager keeps no history. */
  copyHistory(): Promise<{ readonly file?: Uint8Array; readonly saved?: SavedHistory }>;
  /** @throws SwarmError `data_loss` unless the file has the expected number of records. */
  checkHistory(file: Uint8Array | undefined, saved: Pick<SavedHistory, 'records'>): Promise<void>;
}

export interface BackupSource extends ReadsState {
  readonly clusterId: string;
  nodes(): NodeVolumes;
  encryptState(passphrase: string, history?: Uint8Array): Promise<Backup>;
}

/** The backups of a cluster in a folder or bucket: state files, and the archive of volumes and images beside them. */
export class StorageDestination implements BackupDestination {
  readonly archive: VolumeArchive;
  hasFailed = false;
  readonly #source: BackupSource;
  readonly #host: BackupHostPorts;
  readonly #access: DestinationAccess;
  readonly #storage: BackupStorage;
  /** The file names of the last {@link list}. */
  #listing: readonly string[] = [];

  constructor(source: BackupSource, host: BackupHostPorts, access: DestinationAccess) {
    this.#source = source;
    this.#host = host;
    this.#access = access;
    this.#storage = withProgress(host.openStorage(access.place, { signal: access.signal }), access, () => {
      this.hasFailed = true;
    });
    this.archive = this.#archiveOn(this.#storage);
  }

  async saveState(backup: string): Promise<VerifiedState> {
    const { file: history, saved } = await this.#host.copyHistory();
    const { file } = await this.#source.encryptState(this.#access.passphrase, history);
    await this.#storage.write(backup, file);
    const state = await this.checkState(backup, saved);
    return saved === undefined ? state : { ...state, history: saved };
  }

  saveVolumes(
    backup: string,
    selection: VolumeSelection,
    state: VerifiedState,
  ): ReturnType<BackupDestination['saveVolumes']> {
    return this.archive.saveVolumes(backup, selection, {
      logIndex: state.rev,
      createdAtMs: state.createdAtMs,
    });
  }

  saveImages(backup: string, images: readonly ImageToSave[], state: VerifiedState): Promise<SavedImage[]> {
    return this.archive.saveImages(backup, images, { logIndex: state.rev, createdAtMs: state.createdAtMs });
  }

  copyFrom(place: BackupDestinationSpec, backup: string): Promise<void> {
    const source = new StorageDestination(this.#source, this.#host, { ...this.#access, place });
    return replicate(source.archive.files, this.archive.files, backup);
  }

  async list(known?: readonly KnownBackup[]): Promise<ArchiveContents> {
    const { listing, ...contents } = await listContents(this.archive.files, known);
    this.#listing = listing;
    return contents;
  }

  readStatus(backup: string): Promise<BackupStatus | undefined> {
    return readStatus(this.archive.files, backup);
  }

  writeStatus(status: BackupStatus): Promise<void> {
    return this.archive.files.write(statusFileName(status.name), Buffer.from(JSON.stringify(status)));
  }

  copiesUsing(file: string): Promise<CopyId[]> {
    return copiesUsing(this.archive.files, file);
  }

  async checkState(backup: string, history?: Pick<SavedHistory, 'records'>): Promise<VerifiedState> {
    return this.#verify(backup, await this.#storage.read(backup), history);
  }

  async readState(backup: string): Promise<SavedState> {
    return readSavedState(await this.#storage.read(backup), this.#access.passphrase);
  }

  async checkCopies(
    backup: string,
    { volumes, images }: Parameters<BackupDestination['checkCopies']>[1],
  ): Promise<BackupDamage[]> {
    const parts = [
      ...volumes.map((each) => ({ id: { node: each.node, name: each.name }, copies: { volumes: [each] } })),
      ...images.map((each) => ({ id: { name: each.name }, copies: { images: [each] } })),
    ];
    const damage: BackupDamage[] = [];
    for (const { id, copies } of parts) {
      await this.archive.check(backup, copies).catch((error: unknown) => {
        if (!isSwarmError(error, 'data_loss')) {
          throw error;
        }
        damage.push({ ...id, ...toDamage(error) });
      });
    }
    return damage;
  }

  async restoreImages(backup: string, nodeId: string): Promise<void> {
    if ((await this.archive.restoreImages(backup, nodeId)).length === 0) {
      throw new SwarmError('not_found', `the destination has no images of backup ${backup}`);
    }
  }

  async prune(request: PruneRequest): Promise<readonly string[]> {
    const { files } = this.archive;
    // A head that either listing has keeps its packs.
    return prune(files, [...new Set([...this.#listing, ...(await files.list())])], request);
  }

  async removeState(backup: string): Promise<void> {
    await this.#storage.remove(backup);
    await this.#storage.remove(statusFileName(backup));
  }

  async #verify(
    backup: string,
    file: Uint8Array,
    history: Pick<SavedHistory, 'records'> | undefined,
  ): Promise<VerifiedState> {
    try {
      // A file that is not recognizable as a backup is damaged. Opening it would report an invalid argument.
      headerOf(file);
    } catch (error) {
      throw isSwarmError(error, 'data_loss')
        ? new SwarmError('data_loss', `${backup}: ${errorMessage(error)}`)
        : error;
    }
    const found = await inspectBackup(file, this.#access.passphrase);
    if (history !== undefined) {
      await this.#host.checkHistory(found.history, history);
    }
    return {
      rev: found.rev,
      createdAtMs: found.createdAtMs,
      sizeBytes: file.byteLength,
      sha256: createHash('sha256').update(file).digest('hex'),
      contents: found.objects,
    };
  }

  #archiveOn(storage: BackupStorage): VolumeArchive {
    const source = this.#source;
    const { passphrase, signal, onProgress } = this.#access;
    return new VolumeArchive({
      storage,
      passphrase,
      signal,
      clusterId: source.clusterId,
      nodes: source.nodes(),
      view: (fn) => source.view(fn),
      onProgress: ({ bytes, current }) => {
        onProgress(bytes, current);
      },
    });
  }
}

/** Describes a `data_loss` error of the archive. */
export function toDamage({ message, details: { file } }: SwarmError): BackupDamage {
  return { message, file: typeof file === 'string' ? file : undefined };
}

/** Counts every response as progress, and starts no request after the abort. */
function withProgress(
  storage: BackupStorage,
  { signal, onProgress }: DestinationAccess,
  onFailure: () => void,
): BackupStorage {
  const call = async <T>(request: () => Promise<T>): Promise<T> => {
    signal.throwIfAborted();
    const result = await request().catch((error: unknown) => {
      if (!isSwarmError(error, 'not_found')) {
        onFailure();
      }
      throw error;
    });
    onProgress(0);
    return result;
  };
  return {
    write: (name, file) => call(() => storage.write(name, file)),
    read: (name) => call(() => storage.read(name)),
    list: (prefix) => call(() => storage.list(prefix)),
    remove: (name) => call(() => storage.remove(name)),
  };
}
