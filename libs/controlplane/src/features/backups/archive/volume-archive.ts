import { SwarmError, errorMessage } from '@skep/kernel';
import type { BackupRecord, Labels, SavedImage } from '@skep/model';
import { encodeTreeRecord, type TreeRecord } from '@skep/wire';

import type { NodeVolumes } from '../../../cluster/broker/node-volumes.ts';
import type { ReadsState } from '../../../consensus/state/state-access.ts';
import { BackupKey } from '../format/backup-file.ts';
import { checkTarCopy, readTarCopy } from '../migrations/tar-copies.ts';
import { volumeFileName } from '../migrations/tar-names.ts';
import type { ArchivedVolume } from './archive-catalog.ts';
import { ArchiveFiles, type ArchiveFilesOptions, type BackupStamp } from './archive-files.ts';
import { describeCopy, headNames, type CopyId } from './archive-names.ts';
import { CopyReader } from './copy-reader.ts';
import { imageCopy, saveImage } from './image-saver.ts';
import { NodeClient } from './node-client.ts';
import { saveVolumes, type ArchivePorts, type SavedVolumes } from './volume-saver.ts';
import { type VolumeSelection } from './volume-selection.ts';

export type { ArchivedVolume };

/** Small records are joined into messages of at least this size. */
const BATCH_BYTES = 256 * 1024;

interface VolumeArchiveOptions extends Omit<ArchiveFilesOptions, 'key'> {
  readonly passphrase: string;
  readonly nodes: NodeVolumes;
  readonly view: ReadsState['view'];
}

/**
 * The volumes and images in a backup destination (docs/internals/adr/0017-own-backup-archive-format.md). It runs on the leader.
 * The caller must not prune while it saves, because the packs of a snapshot in progress are unreferenced.
 */
export class VolumeArchive {
  readonly #ports: ArchivePorts;

  constructor({ passphrase, nodes, view, ...options }: VolumeArchiveOptions) {
    const files = new ArchiveFiles({ ...options, key: new BackupKey(passphrase) });
    this.#ports = { files, view, client: new NodeClient(nodes, options.signal) };
  }

  get files(): ArchiveFiles {
    return this.#ports.files;
  }

  /** Throws only when the signal aborts. */
  saveVolumes(backup: string, selection: VolumeSelection, stamp: BackupStamp): Promise<SavedVolumes> {
    return saveVolumes({ ...this.#ports, backup, selection, stamp });
  }

  /** Throws only when the signal aborts. The nodes of an image are tried in order. */
  async saveImages(
    backup: string,
    images: readonly { readonly name: string; readonly nodeIds: readonly string[] }[],
    stamp: BackupStamp,
  ): Promise<SavedImage[]> {
    const saved: SavedImage[] = [];
    for (const { name, nodeIds } of images) {
      saved.push(await saveImage(this.#ports, imageCopy(backup, name), nodeIds, stamp));
    }
    return saved;
  }

  /** Reads the copies as a restore does. @throws SwarmError `data_loss` that names the first damaged volume or image. */
  async check(
    backup: string,
    { volumes = [], images = [] }: Pick<BackupRecord, 'volumes' | 'images'>,
  ): Promise<void> {
    const { files } = this.#ports;
    const present = new Set(await files.list(backup));
    for (const { node, name, sizeBytes, frozenMs } of volumes.filter(({ error }) => error === undefined)) {
      const copy = { backup, node, name };
      await (frozenMs === undefined && present.has(volumeFileName(copy, 0))
        ? checkTarCopy(files, copy, sizeBytes)
        : this.#checkCopy({ ...copy, kind: 'volume' }, sizeBytes));
    }
    for (const { name, sizeBytes } of images.filter(({ error }) => error === undefined)) {
      await this.#checkCopy(imageCopy(backup, name), sizeBytes);
    }
  }

  /** Stages a copy on a node. `commitVolume` then makes it the volume. */
  async stage(
    copy: ArchivedVolume,
    {
      nodeId,
      transferId,
      volume,
    }: { readonly nodeId: string; readonly transferId: string; readonly volume: string },
  ): Promise<{ labels: Labels }> {
    const { files, client } = this.#ports;
    const request = { kind: 'stageVolume', transferId, volume } as const;
    if (copy.format === 'tar') {
      await client.write(nodeId, { ...request, format: 'tar' }, readTarCopy(files, copy));
      return { labels: {} };
    }
    const reader = await CopyReader.open(files, { ...copy, kind: 'volume' });
    await client.write(nodeId, { ...request, format: 'tree' }, encodeRecords(reader.records()));
    return { labels: reader.content.labels };
  }

  /** Loads the images of a backup on a node and returns their names. One that fails does not stop the others. */
  async restoreImages(backup: string, nodeId: string): Promise<string[]> {
    const { files, client } = this.#ports;
    const restored: string[] = [];
    const errors: unknown[] = [];
    for (const { file, name } of headNames(await files.list(`${backup}~`)).filter(
      ({ kind }) => kind === 'image',
    )) {
      try {
        const head = await files.peekHead(file).catch((error: unknown) => {
          throw new SwarmError('data_loss', `image ${name}: ${file}: ${errorMessage(error)}`, {
            cause: error,
          });
        });
        await client.write(nodeId, { kind: 'loadImage' }, (await CopyReader.open(files, head)).bytes());
        restored.push(head.name);
      } catch (error) {
        files.throwIfAborted();
        errors.push(error);
      }
    }
    if (errors.length > 0) {
      throw errors[0];
    }
    return restored.sort();
  }

  async #checkCopy(copy: CopyId, sizeBytes: number | undefined): Promise<void> {
    const reader = await CopyReader.open(this.#ports.files, copy);
    let found = 0;
    for await (const record of reader.records()) {
      found += record.type === 'entry' && record.isFresh ? record.entry.size : 0;
    }
    if (found !== (sizeBytes ?? reader.head.sizeBytes)) {
      throw new SwarmError('data_loss', `${describeCopy(copy)}: its size differs from the backup record`);
    }
  }
}

async function* encodeRecords(records: AsyncIterable<TreeRecord>): AsyncGenerator<Uint8Array, void, void> {
  let batch: Uint8Array[] = [];
  let bytes = 0;
  for await (const record of records) {
    const encoded = encodeTreeRecord(record);
    batch.push(encoded);
    bytes += encoded.byteLength;
    if (bytes >= BATCH_BYTES || record.type === 'progress' || record.type === 'end') {
      yield Buffer.concat(batch);
      batch = [];
      bytes = 0;
    }
  }
}
