import { createHash } from 'node:crypto';

import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';
import type { BackupDestinationSpec, BackupVolumes, SavedHistory, SavedImage } from '@skep/model';
import { backupNamePrefix, isOwnBackup, type BackupDamage } from '@skep/orchestrator';

import type { NodeVolumes } from '../broker/node-volumes.ts';
import type { ReadsState } from '../state/state-access.ts';
import { headerOf } from './archive/archive-files.ts';
import { headNames } from './archive/archive-names.ts';
import { VolumeArchive } from './archive/volume-archive.ts';
import type {
  BackupDestination,
  DestinationAccess,
  DestinationContents,
  ImageToSave,
  PruneRequest,
  VerifiedState,
} from './backup-destination.ts';
import type { BackupStorage } from './backup-storage.ts';
import type { Backup } from './create-backup.ts';
import { inspectBackup } from './format/inspect-backup.ts';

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
  readonly #source: BackupSource;
  readonly #host: BackupHostPorts;
  readonly #access: DestinationAccess;
  readonly #storage: BackupStorage;

  constructor(source: BackupSource, host: BackupHostPorts, access: DestinationAccess) {
    this.#source = source;
    this.#host = host;
    this.#access = access;
    this.#storage = withProgress(host.openStorage(access.place, { signal: access.signal }), access);
    this.archive = this.#archiveOn(this.#storage);
  }

  async saveState(backup: string): Promise<VerifiedState> {
    const { file: history, saved } = await this.#host.copyHistory();
    const { file } = await this.#source.encryptState(this.#access.passphrase, history);
    await this.#storage.write(backup, file);
    const stored = await this.#storage.read(backup);
    try {
      const state = await this.#verify(backup, stored, saved);
      return saved === undefined ? state : { ...state, history: saved };
    } catch (error) {
      await this.#storage.remove(backup).catch(() => undefined);
      throw error;
    }
  }

  saveVolumes(
    backup: string,
    selection: BackupVolumes,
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

  async list(): Promise<DestinationContents> {
    const { clusterId } = this.#source;
    const names = await this.#storage.list(backupNamePrefix(clusterId));
    // One listing serves all of the archive's requests.
    const archive = this.#archiveOn({
      ...this.#storage,
      list: (prefix) => Promise.resolve(names.filter((name) => name.startsWith(prefix))),
    });
    const withImages = headNames(names).flatMap(({ kind, backup }) => (kind === 'image' ? [backup] : []));
    const images = [];
    for (const backup of new Set(withImages)) {
      images.push(...(await archive.listImages(backup)).map((name) => ({ backup, name })));
    }
    const isOwn = ({ backup }: { readonly backup: string }): boolean => isOwnBackup(clusterId, backup);
    return {
      backups: names.filter((name) => isOwnBackup(clusterId, name)),
      volumes: (await archive.list()).filter(isOwn),
      images: images.filter(isOwn),
    };
  }

  async checkState(backup: string, history?: Pick<SavedHistory, 'records'>): Promise<VerifiedState> {
    return this.#verify(backup, await this.#storage.read(backup), history);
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
        damage.push({ ...id, message: errorMessage(error) });
      });
    }
    return damage;
  }

  async restoreImages(backup: string, nodeId: string): Promise<void> {
    if ((await this.archive.restoreImages(backup, nodeId)).length === 0) {
      throw new SwarmError('not_found', `the destination has no images of backup ${backup}`);
    }
  }

  prune({ backups, volumes, images, confirm }: PruneRequest): Promise<void> {
    const keyOf = (copy: { backup: string; node: string; name: string }): string =>
      JSON.stringify([copy.backup, copy.node, copy.name]);
    const complete = new Set(backups);
    const kept = new Set(volumes.map(keyOf));
    const withImages = new Set(images.map(({ backup }) => backup));
    const staysComplete = (backup: string): boolean =>
      complete.has(backup) || !isOwnBackup(this.#source.clusterId, backup);
    return this.archive.prune({
      keep: (copy) => staysComplete(copy.backup) || kept.has(keyOf(copy)),
      keepImages: (backup) => staysComplete(backup) || withImages.has(backup),
      confirm,
    });
  }

  removeState(backup: string): Promise<void> {
    return this.#storage.remove(backup);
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

/** Counts every response as progress, and starts no request after the abort. */
function withProgress(storage: BackupStorage, { signal, onProgress }: DestinationAccess): BackupStorage {
  const call = async <T>(request: () => Promise<T>): Promise<T> => {
    signal.throwIfAborted();
    const result = await request();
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
