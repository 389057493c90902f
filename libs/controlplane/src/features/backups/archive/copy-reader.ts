import { SwarmError } from '@skep/kernel';
import { CHUNK_BYTES, decodeTreeEntry, type TreeRecord } from '@skep/wire';

import type { ArchiveHead } from '../format/backup-file.ts';
import type { ArchiveFiles } from './archive-files.ts';
import { describeCopy, type CopyId } from './archive-names.ts';
import {
  HeadContent,
  decodeManifestPart,
  kindOf,
  type EntryKind,
  type ManifestItem,
  type Run,
} from './manifest.ts';
import { progressTitle } from './pack-writer.ts';
import { decodePack, type Chunk } from './pack.ts';
import { ScratchDatabase } from './scratch-database.ts';

/** Packs in memory while a file is read in order. */
const CACHED_PACKS = 3;

const SCHEMA = `
  CREATE TABLE entries (id INTEGER PRIMARY KEY, kind TEXT, encoded BLOB, firstPack INTEGER);
  CREATE INDEX entries_by_kind ON entries (kind);
  CREATE TABLE runs (
    pack INTEGER, entry INTEGER, position INTEGER, number INTEGER, count INTEGER, PRIMARY KEY (pack, entry, position)
  ) WITHOUT ROWID`;

interface EntryRow {
  readonly id: number;
  readonly encoded: Uint8Array;
  /** The first pack with data of the file; null without data. */
  readonly firstPack: number | null;
}

/** Reads one copy of a volume or image. Errors about missing or damaged files are `data_loss` and name the copy. */
export class CopyReader {
  readonly head: ArchiveHead;
  readonly content: HeadContent;
  readonly #files: ArchiveFiles;

  private constructor(files: ArchiveFiles, head: ArchiveHead, content: HeadContent) {
    this.#files = files;
    this.head = head;
    this.content = content;
  }

  static async open(files: ArchiveFiles, copy: CopyId): Promise<CopyReader> {
    const { head, data } = await files.openCopy(copy);
    return new CopyReader(files, head, HeadContent.parse(JSON.parse(Buffer.from(data).toString())));
  }

  /** The records that build the tree in an empty directory. Files are filled pack by pack, so each pack is read once. */
  async *records(): AsyncGenerator<TreeRecord, void, void> {
    yield { type: 'progress', totalBytes: this.content.diskBytes };
    const database = await ScratchDatabase.open(SCHEMA);
    try {
      await this.#loadManifest(database);
      yield* this.#yielding(withoutData(database));
      for (const pack of this.head.packs.keys()) {
        yield* this.#yielding(this.#packRecords(database, pack, await this.#readPack(pack)));
      }
      yield* this.#yielding(finishingRecords(database));
      yield { type: 'end', digest: '' };
    } finally {
      database.close();
    }
  }

  /** The content of a copy that is one file without holes. */
  async *bytes(): AsyncGenerator<Uint8Array, void, void> {
    const cache = new Map<number, readonly Chunk[]>();
    for await (const item of this.#manifest()) {
      if (item instanceof Uint8Array) {
        continue;
      }
      const chunks = cache.get(item.pack) ?? (await this.#readPack(item.pack));
      cache.delete(item.pack);
      cache.set(item.pack, chunks);
      for (const oldest of [...cache.keys()].slice(0, -CACHED_PACKS)) {
        cache.delete(oldest);
      }
      yield* this.#yielding(this.#chunksOf(item, chunks));
    }
  }

  async *#yielding<T>(items: Iterable<T>): AsyncGenerator<T, void, void> {
    for (const item of items) {
      yield item;
      await this.#files.yieldIfDue();
    }
  }

  async *#manifest(): AsyncGenerator<ManifestItem, void, void> {
    for (const id of this.head.manifest) {
      yield* this.#yielding(decodeManifestPart(await this.#files.readData(this.head, 'manifest', id)));
      this.#files.report(progressTitle(this.head), 0);
    }
  }

  async #loadManifest(database: ScratchDatabase): Promise<void> {
    let entry = 0;
    for await (const item of this.#manifest()) {
      if (item instanceof Uint8Array) {
        entry = database.run(
          'INSERT INTO entries VALUES (NULL, ?, ?, NULL)',
          kindOf(decodeTreeEntry(item)),
          item,
        );
        continue;
      }
      const { pack, position, number, count } = item;
      if (pack >= this.head.packs.length) {
        throw this.#inconsistent();
      }
      database.run('INSERT INTO runs VALUES (?, ?, ?, ?, ?)', pack, entry, position, number, count);
      database.run(
        'UPDATE entries SET firstPack = min(coalesce(firstPack, ?), ?) WHERE id = ?',
        pack,
        pack,
        entry,
      );
    }
  }

  async #readPack(pack: number): Promise<Chunk[]> {
    const [id] = this.head.packs[pack] ?? [];
    if (id === undefined) {
      throw this.#inconsistent();
    }
    return decodePack(await this.#files.readData(this.head, 'pack', id));
  }

  *#packRecords(
    database: ScratchDatabase,
    pack: number,
    chunks: readonly Chunk[],
  ): Generator<TreeRecord, void, void> {
    const rows = database.iterate(
      `SELECT id, encoded, firstPack, pack, position, number, count FROM runs
       CROSS JOIN entries ON id = entry WHERE pack = ? ORDER BY entry, position`,
      pack,
    ) as Iterable<EntryRow & Run>;
    let current: number | undefined;
    for (const row of rows) {
      if (row.id !== current) {
        current = row.id;
        yield entryRecord(row, row.firstPack === pack);
      }
      let offset = row.position * CHUNK_BYTES;
      for (const bytes of this.#chunksOf(row, chunks)) {
        yield { type: 'data', offset, bytes };
        offset += CHUNK_BYTES;
      }
    }
  }

  *#chunksOf({ number, count }: Run, chunks: readonly Chunk[]): Generator<Uint8Array, void, void> {
    if (number < 0 || number + count > chunks.length) {
      throw this.#inconsistent();
    }
    for (const { bytes } of chunks.slice(number, number + count)) {
      yield bytes;
      this.#files.report(progressTitle(this.head), bytes.byteLength);
    }
  }

  #inconsistent(): SwarmError {
    return new SwarmError('data_loss', `${describeCopy(this.head)}: the manifest does not match the packs`);
  }
}

function rowsOf(
  database: ScratchDatabase,
  kind: EntryKind,
  order: 'ASC' | 'DESC' = 'ASC',
): Iterable<EntryRow> {
  const sql = `SELECT * FROM entries WHERE kind = ? ORDER BY id ${order}`;
  return database.iterate(sql, kind) as Iterable<EntryRow>;
}

function* withoutData(database: ScratchDatabase): Generator<TreeRecord, void, void> {
  for (const kind of ['directory', 'special'] as const) {
    for (const row of rowsOf(database, kind)) {
      yield entryRecord(row, true);
    }
  }
  const rows = database.iterate('SELECT * FROM entries WHERE kind = ? AND firstPack IS NULL', 'file');
  for (const row of rows as Iterable<EntryRow>) {
    yield entryRecord(row, true);
  }
}

/**
 * Hard links come after their targets. Directories are repeated, because adding files changed their modification times.
 */
function* finishingRecords(database: ScratchDatabase): Generator<TreeRecord, void, void> {
  for (const row of rowsOf(database, 'hardLink')) {
    yield entryRecord(row, true);
  }
  for (const row of rowsOf(database, 'directory', 'DESC')) {
    yield entryRecord(row, false);
  }
}

/** A fresh file reads as zeros, so its holes need no records. */
function entryRecord({ encoded }: EntryRow, isFresh: boolean): TreeRecord {
  const entry = decodeTreeEntry(encoded);
  // The root directory exists already.
  return { type: 'entry', entry, isFresh: isFresh && entry.path !== '' };
}
