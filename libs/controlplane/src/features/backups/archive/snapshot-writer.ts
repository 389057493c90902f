import { SwarmError, defined } from '@skep/kernel';
import {
  CHUNK_BYTES,
  decodeTreeEntry,
  type SnapshotSummary,
  type TreeEntry,
  type TreeRecord,
} from '@skep/wire';

import type { ArchiveHead } from '../format/backup-file.ts';
import type { ArchiveFiles, BackupStamp } from './archive-files.ts';
import { dataFilesOf, headFileName, type CopyId } from './archive-names.ts';
import { ManifestEncoder, kindOf, type HeadContent, type ManifestItem, type Run } from './manifest.ts';
import { PackWriter, progressTitle, type Target } from './pack-writer.ts';
import { decodePack, type Chunk } from './pack.ts';
import { SnapshotIndex, protocolError, type IndexedEntry } from './snapshot-index.ts';

export interface SnapshotSource extends CopyId {
  readonly dataId?: string | undefined;
}

/** The stack of a volume, and the revision that wrote it. */
export type CopyOrigin = Pick<ArchiveHead, 'stack' | 'revision'>;

export interface CommittedCopy extends CopyOrigin, Pick<ArchiveHead, 'dataId' | 'clock'> {
  readonly sizeBytes: number;
  readonly uploadedBytes: number;
  readonly frozenMs: number;
}

/** Collected while a manifest is written. */
interface Totals {
  sizeBytes: number;
  diskBytes: number;
  /** By the number of a pack in the index. */
  readonly packs: Map<number, { readonly listed: number; usedBytes: number }>;
}

/** Turns the tree records of one snapshot into a copy of each of its volumes. */
export class SnapshotWriter {
  readonly #files: ArchiveFiles;
  readonly #index: SnapshotIndex;
  readonly #packs: PackWriter;
  readonly #targets: Target[] = [];
  readonly #summaries = new Map<Target, SnapshotSummary>();
  #target: Target | undefined;
  #file: IndexedEntry | undefined;
  #hasEnded = false;

  private constructor(files: ArchiveFiles, index: SnapshotIndex, stamp: BackupStamp) {
    this.#files = files;
    this.#index = index;
    this.#packs = new PackWriter(files, index, stamp);
  }

  /** Runs `work` with a writer, then deletes the files that it wrote and did not commit. */
  static async use<T>(
    files: ArchiveFiles,
    { sources, stamp }: { readonly sources: readonly SnapshotSource[]; readonly stamp: BackupStamp },
    work: (writer: SnapshotWriter) => Promise<T>,
  ): Promise<T> {
    const listing = await files.list();
    const writer = new SnapshotWriter(files, await SnapshotIndex.open(), stamp);
    try {
      for (const { dataId, ...copy } of sources) {
        const target = { volume: writer.#targets.length, copy, key: files.key, uploadedBytes: 0 };
        writer.#targets.push(target);
        await writer.#packs.reuse(target, dataId, listing);
      }
      return await work(writer);
    } finally {
      writer.#index.close();
      await writer.#packs.settle();
      await files.discard(writer.#packs.uncommitted);
    }
  }

  /** The hashes of the chunks that the node does not need to send. */
  knownHashes(): Iterable<Uint8Array> {
    return this.#index.hashes();
  }

  async apply(record: TreeRecord): Promise<void> {
    if (this.#hasEnded) {
      throw protocolError('unexpected record after the end of the snapshot');
    }
    if (record.type === 'progress') {
      const target = this.#target ?? this.#targets[0];
      this.#files.report(target === undefined ? '' : progressTitle(target.copy), 0);
    } else if (record.type === 'volume') {
      this.#target = this.#targetNamed(record.name);
      this.#file = undefined;
    } else if (record.type === 'end') {
      this.#hasEnded = true;
    } else if (this.#target === undefined) {
      throw protocolError('a record does not belong to a volume');
    } else {
      await this.#applyTo(this.#target, record);
    }
    await this.#files.yieldIfDue();
  }

  /** Uploads the remaining chunks. @throws SwarmError when the stream was cut off. */
  async finish(): Promise<void> {
    if (!this.#hasEnded) {
      throw new SwarmError('unavailable', 'the snapshot stream ended before it was complete');
    }
    await this.#packs.flush();
    await this.#copyExtents();
    await this.#packs.flush();
  }

  /** Writes the manifest and then the head of one copy. Call {@link finish} first. */
  async commit(name: string, origin: CopyOrigin = {}): Promise<CommittedCopy> {
    const target = this.#targetNamed(name);
    const summary = this.#summaries.get(target);
    if (summary === undefined) {
      throw protocolError('the volume is incomplete');
    }
    const totals: Totals = { sizeBytes: 0, diskBytes: 0, packs: new Map() };
    const manifest = await this.#writeManifest(target, totals);
    const { sizeBytes, diskBytes } = totals;
    const packs = [...totals.packs].map(([number, { usedBytes }]): [string, number, number] => {
      const { id, bytes } = this.#packs.pack(number);
      return [id, usedBytes, bytes];
    });
    const identity = { dataId: summary.dataId, ...defined({ ...origin, clock: summary.clock }) };
    const head: ArchiveHead = {
      type: 'head',
      ...target.copy,
      ...identity,
      sizeBytes,
      packs,
      manifest,
    };
    // A snapshot can take hours, and a former leader may have pruned in that time.
    const needed = dataFilesOf(this.#files.clusterId, head);
    const present = new Set(await this.#files.list());
    const missing = needed.find((file) => !present.has(file));
    if (missing !== undefined) {
      throw new SwarmError('data_loss', `${missing} was deleted during the backup`);
    }
    // A failed write may still have succeeded, so from here on only a prune deletes these files.
    for (const file of needed) {
      this.#packs.uncommitted.delete(file);
    }
    const content: HeadContent = { labels: summary.labels, diskBytes };
    try {
      await this.#packs.write(target, head, Buffer.from(JSON.stringify(content)));
    } catch (error) {
      await this.#files.discard([headFileName(head)]);
      throw error;
    }
    return {
      ...identity,
      sizeBytes,
      uploadedBytes: target.uploadedBytes,
      frozenMs: Math.round(summary.frozenMs),
    };
  }

  #targetNamed(name: string): Target {
    const target = this.#targets.find(({ copy }) => copy.name === name);
    if (target === undefined) {
      throw protocolError(`volume ${name} was not requested`);
    }
    return target;
  }

  async #applyTo(
    target: Target,
    record: Exclude<TreeRecord, { type: 'progress' | 'volume' | 'end' }>,
  ): Promise<void> {
    switch (record.type) {
      case 'entry':
        this.#file = this.#index.putEntry(target.volume, record.entry, record.isFresh);
        return;
      case 'remove':
        this.#index.remove(target.volume, record.path);
        this.#file = undefined;
        return;
      case 'summary':
        this.#summaries.set(target, record.summary);
        return;
      case 'hole':
        this.#index.punchHole(this.#currentFile(), record.offset, record.length);
        return;
      case 'data':
      case 'chunk':
        await this.#applyChunk(target, record);
    }
  }

  async #applyChunk(target: Target, record: Extract<TreeRecord, { type: 'data' | 'chunk' }>): Promise<void> {
    const file = this.#currentFile();
    const length = record.type === 'data' ? record.bytes.byteLength : record.length;
    if (record.offset % CHUNK_BYTES !== 0 || length > CHUNK_BYTES || record.offset + length > file.size) {
      throw protocolError('a chunk is outside the bounds of its file');
    }
    const chunk =
      record.type === 'data'
        ? await this.#packs.store(target, record.bytes)
        : this.#index.findChunk(record.sha256, target.volume);
    if (chunk?.length !== length) {
      throw protocolError('it refers to a chunk that the backup does not have');
    }
    this.#index.putExtent(file, record.offset / CHUNK_BYTES, chunk);
    this.#files.report(progressTitle(target.copy), length);
  }

  #currentFile(): IndexedEntry {
    if (this.#file?.kind !== 'file') {
      throw protocolError('data does not belong to a file');
    }
    return this.#file;
  }

  /** Makes each copy refer only to complete chunks in packs of its own volume. */
  async #copyExtents(): Promise<void> {
    let source: { readonly pack: number; readonly chunks: readonly Chunk[] } | undefined;
    for (let page = this.#index.extentsToCopy(); page.length > 0; page = this.#index.extentsToCopy()) {
      for (const { entry, volume, position, pack, number, length } of page) {
        if (source?.pack !== pack) {
          const { id, owner } = this.#packs.pack(pack);
          source = { pack, chunks: decodePack(await this.#files.readData(owner.copy, 'pack', id)) };
        }
        const target = this.#targets[volume];
        const bytes = source.chunks[number]?.bytes.subarray(0, length);
        if (target === undefined || bytes === undefined) {
          throw protocolError('unknown chunk');
        }
        this.#index.putExtent({ id: entry, volume }, position, await this.#packs.store(target, bytes));
        await this.#files.yieldIfDue();
      }
    }
  }

  async #writeManifest(target: Target, totals: Totals): Promise<string[]> {
    const encoder = new ManifestEncoder();
    const ids: string[] = [];
    for (const item of this.#manifestItems(target, totals)) {
      const part = encoder.add(item);
      if (part !== undefined) {
        ids.push(await this.#packs.writeManifestPart(target, part));
      }
      await this.#files.yieldIfDue();
    }
    return [...ids, await this.#packs.writeManifestPart(target, encoder.flush())];
  }

  *#manifestItems({ volume }: Target, totals: Totals): Generator<ManifestItem, void, void> {
    let checkedParent: string | undefined;
    for (const { id, encoded } of this.#index.entries(volume)) {
      const entry = decodeTreeEntry(encoded);
      const parent = entry.path.slice(0, Math.max(0, entry.path.lastIndexOf('/')));
      if (parent !== checkedParent && this.#index.findEntry(volume, parent)?.kind !== 'directory') {
        throw protocolError(`${JSON.stringify(entry.path)} has no parent directory`);
      }
      checkedParent = parent;
      this.#assertLinkTarget(volume, entry);
      yield encoded;
      if (kindOf(entry) === 'file') {
        const dataBytes = yield* this.#runs(id, totals);
        totals.sizeBytes += entry.size;
        totals.diskBytes += entry.isSparse ? dataBytes : entry.size;
      }
    }
  }

  #assertLinkTarget(volume: number, { path, hardLinkTo }: TreeEntry): void {
    const kind = hardLinkTo === '' ? 'file' : this.#index.findEntry(volume, hardLinkTo)?.kind;
    if (kind !== 'file' && kind !== 'special') {
      throw protocolError(`hard link ${JSON.stringify(path)} has no target`);
    }
  }

  /** Returns the number of bytes in the runs. */
  *#runs(entry: number, { packs }: Totals): Generator<Run, number, void> {
    let run: Run | undefined;
    let bytes = 0;
    for (const extent of this.#index.extents(entry)) {
      const { position, number, length } = extent;
      const usage = packs.get(extent.pack) ?? { listed: packs.size, usedBytes: 0 };
      packs.set(extent.pack, usage);
      usage.usedBytes += this.#index.markUsed(extent) ? length : 0;
      bytes += length;
      if (
        run?.pack === usage.listed &&
        run.position + run.count === position &&
        run.number + run.count === number
      ) {
        run = { ...run, count: run.count + 1 };
      } else {
        if (run !== undefined) {
          yield run;
        }
        run = { position, pack: usage.listed, number, count: 1 };
      }
    }
    if (run !== undefined) {
      yield run;
    }
    return bytes;
  }
}
