import { randomBytes } from 'node:crypto';

import { encryptBackup, type ArchiveRole, type BackupKey } from '../format/backup-file.ts';
import type { ArchiveFiles, BackupStamp, OpenedHead } from './archive-files.ts';
import { dataFileName, headFileName, headNames, scopeOf, type CopyId } from './archive-names.ts';
import { PACK_BYTES, PACK_CHUNKS_MAX, decodePack, encodePack, hashChunk, type Chunk } from './pack.ts';
import { protocolError, type ChunkLocation, type SnapshotIndex } from './snapshot-index.ts';

/** A pack that is used less than this is not reused. Its remaining chunks are uploaded again, so that it can expire. */
const PACK_USAGE_MIN = 0.25;
/** How many earlier copies are read in search of a base. */
const BASE_CANDIDATES_MAX = 32;

/** A copy that is being written. */
export interface Target {
  /** Its number in the index. */
  readonly volume: number;
  readonly copy: CopyId;
  key: BackupKey;
  uploadedBytes: number;
}

interface Pack {
  readonly id: string;
  readonly owner: Target;
  bytes: number;
}

interface OpenPack {
  readonly number: number;
  readonly pack: Pack;
  readonly chunks: Chunk[];
}

/** Deduplicates chunks into packs. It holds one pack's worth of chunks while the previous pack is uploaded. */
export class PackWriter {
  /** The packs and manifest parts that were written and that no head refers to yet. */
  readonly uncommitted = new Set<string>();
  readonly #files: ArchiveFiles;
  readonly #index: SnapshotIndex;
  readonly #stamp: BackupStamp;
  readonly #packs: Pack[] = [];
  readonly #open = new Map<Target, OpenPack>();
  #bufferedBytes = 0;
  #upload: Promise<void> = Promise.resolve();

  constructor(files: ArchiveFiles, index: SnapshotIndex, { logIndex, createdAtMs }: BackupStamp) {
    this.#files = files;
    this.#index = index;
    this.#stamp = { logIndex, createdAtMs };
  }

  pack(number: number): Readonly<Pack> {
    const pack = this.#packs[number];
    if (pack === undefined) {
      throw protocolError('unknown pack');
    }
    return pack;
  }

  /** Indexes the packs of an earlier copy. Each is read and verified; the chunks of any other are uploaded again. */
  async reuse(target: Target, dataId: string | undefined, listing: readonly string[]): Promise<void> {
    const base = await this.#findBase(target.copy, dataId, listing);
    if (base === undefined) {
      return;
    }
    target.key = target.key.withSaltOf(base.header);
    for (const [id, , bytes] of base.head.packs.filter(([, used, all]) => used >= all * PACK_USAGE_MIN)) {
      const data = await this.#files.readData(target.copy, 'pack', id).catch(() => undefined);
      this.#files.throwIfAborted();
      this.#files.report(progressTitle(target.copy), 0);
      if (data === undefined) {
        continue;
      }
      const pack = this.#packs.push({ id, owner: target, bytes }) - 1;
      for (const [number, chunk] of decodePack(data).entries()) {
        const length = chunk.bytes.byteLength;
        this.#index.addChunk(chunk.sha256, { volume: target.volume, pack, number, length });
        await this.#files.yieldIfDue();
      }
    }
  }

  /** Adds a chunk to a pack, unless a pack of the target has it already. */
  async store(target: Target, bytes: Uint8Array): Promise<ChunkLocation> {
    const { volume } = target;
    const sha256 = hashChunk(bytes);
    const existing = this.#index.findChunk(sha256, volume);
    if (existing?.volume === volume) {
      return existing;
    }
    const length = bytes.byteLength;
    while (this.#bufferedBytes + length > PACK_BYTES) {
      await this.#close([...this.#open.values()].reduce((a, b) => (a.pack.bytes >= b.pack.bytes ? a : b)));
    }
    const open = this.#open.get(target) ?? this.#begin(target);
    const location = { volume, pack: open.number, number: open.chunks.length, length };
    // A copy, because the input is a view that would keep a larger buffer alive.
    open.chunks.push({ sha256, bytes: Buffer.from(bytes) });
    open.pack.bytes += length;
    this.#bufferedBytes += length;
    this.#index.addChunk(sha256, location);
    if (open.chunks.length >= PACK_CHUNKS_MAX) {
      await this.#close(open);
    }
    return location;
  }

  /** Resolves when every stored chunk is in the destination and was read back. */
  async flush(): Promise<void> {
    for (const open of [...this.#open.values()]) {
      await this.#close(open);
    }
    await this.#upload;
  }

  /** Waits for the upload in progress, whatever its result. */
  async settle(): Promise<void> {
    await this.#upload.catch(() => undefined);
  }

  /** Returns the ID of the part. Call {@link flush} first. */
  async writeManifestPart(target: Target, data: Uint8Array): Promise<string> {
    const id = newFileId();
    await this.write(target, { type: 'manifest', id }, data);
    return id;
  }

  async write(target: Target, archive: ArchiveRole, data: Uint8Array): Promise<void> {
    const { clusterId } = this.#files;
    const file = await encryptBackup(data, { clusterId, ...this.#stamp, archive }, target.key);
    const isHead = archive.type === 'head';
    const name = isHead ? headFileName(archive) : dataFileName(clusterId, scopeOf(target.copy), archive.id);
    if (!isHead) {
      this.uncommitted.add(name);
    }
    await this.#files.write(name, file);
    target.uploadedBytes += file.byteLength;
    this.#files.report(progressTitle(target.copy), 0);
  }

  #begin(owner: Target): OpenPack {
    const pack = { id: newFileId(), owner, bytes: 0 };
    const open = { number: this.#packs.push(pack) - 1, pack, chunks: [] };
    this.#open.set(owner, open);
    return open;
  }

  async #close({ pack, chunks }: OpenPack): Promise<void> {
    await this.#upload;
    this.#open.delete(pack.owner);
    this.#bufferedBytes -= pack.bytes;
    this.#upload = this.write(pack.owner, { type: 'pack', id: pack.id }, encodePack(chunks));
    // The next call, or flush, throws the error.
    this.#upload.catch(() => undefined);
  }

  /** The newest copy from the same node, else the newest with the same data ID, else the newest of that name. */
  async #findBase(
    copy: CopyId,
    dataId: string | undefined,
    listing: readonly string[],
  ): Promise<OpenedHead | undefined> {
    const scope = scopeOf(copy);
    const isSameNode = ({ file, backup }: { file: string; backup: string }): boolean =>
      file === headFileName({ ...copy, backup });
    const candidates = headNames(listing)
      .filter((head) => head.scope === scope)
      .sort((a, b) => Number(isSameNode(b)) - Number(isSameNode(a)));
    let newest: OpenedHead | undefined;
    for (const { file } of candidates.slice(0, BASE_CANDIDATES_MAX)) {
      const opened = await this.#files.openHead(file).catch(() => undefined);
      this.#files.throwIfAborted();
      if (opened !== undefined && (opened.head.node === copy.node || opened.head.dataId === dataId)) {
        return opened;
      }
      newest ??= opened;
    }
    return newest;
  }
}

export function progressTitle({ node, name }: Pick<CopyId, 'node' | 'name'>): string {
  return node === '' ? name : `${node}/${name}`;
}

function newFileId(): string {
  return randomBytes(12).toString('hex');
}
