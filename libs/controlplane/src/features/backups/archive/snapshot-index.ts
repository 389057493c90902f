import { SwarmError } from '@skep/kernel';
import { CHUNK_BYTES, encodeTreeEntry, type TreeEntry } from '@skep/wire';

import { kindOf, type EntryKind } from './manifest.ts';
import { ScratchDatabase } from './scratch-database.ts';

const PAGE_ROWS = 2_048;

const SCHEMA = `
  CREATE TABLE chunks (
    sha256 BLOB, volume INTEGER, pack INTEGER, number INTEGER, length INTEGER, PRIMARY KEY (sha256, volume)
  ) WITHOUT ROWID;
  CREATE TABLE entries (
    id INTEGER PRIMARY KEY, volume INTEGER, path TEXT, kind TEXT, size INTEGER, encoded BLOB, UNIQUE (volume, path)
  );
  CREATE TABLE extents (
    entry INTEGER, position INTEGER, pack INTEGER, number INTEGER, length INTEGER, needsCopy INTEGER,
    PRIMARY KEY (entry, position)
  ) WITHOUT ROWID;
  CREATE INDEX extents_to_copy ON extents (pack) WHERE needsCopy;
  CREATE TABLE used (pack INTEGER, number INTEGER, PRIMARY KEY (pack, number)) WITHOUT ROWID`;

export interface ChunkLocation {
  /** The volume that owns the pack. */
  readonly volume: number;
  readonly pack: number;
  readonly number: number;
  readonly length: number;
}

/** One chunk of a file. */
export interface Extent extends Omit<ChunkLocation, 'volume'> {
  readonly entry: number;
  /** Counted in chunks. */
  readonly position: number;
}

export interface IndexedEntry {
  readonly id: number;
  readonly volume: number;
  readonly kind: EntryKind;
  readonly size: number;
}

/** The trees of a snapshot in progress and the chunks that the destination holds. Volumes and packs are numbered by the caller. */
export class SnapshotIndex {
  readonly #database: ScratchDatabase;

  private constructor(database: ScratchDatabase) {
    this.#database = database;
  }

  static async open(): Promise<SnapshotIndex> {
    return new SnapshotIndex(await ScratchDatabase.open(SCHEMA));
  }

  close(): void {
    this.#database.close();
  }

  addChunk(sha256: Uint8Array, { volume, pack, number, length }: ChunkLocation): void {
    this.#database.run(
      'INSERT OR IGNORE INTO chunks VALUES (?, ?, ?, ?, ?)',
      sha256,
      volume,
      pack,
      number,
      length,
    );
  }

  /** Prefers a pack of the given volume. */
  findChunk(sha256: Uint8Array, volume: number): ChunkLocation | undefined {
    const select = 'SELECT volume, pack, number, length FROM chunks WHERE sha256 = ?';
    return (this.#database.get(`${select} AND volume = ?`, sha256, volume) ??
      this.#database.get(select, sha256)) as ChunkLocation | undefined;
  }

  /** The concatenated hashes of all chunks, in pages. */
  *hashes(): Generator<Buffer, void, void> {
    let after: Uint8Array | undefined = Uint8Array.of(0);
    while (after !== undefined) {
      const rows = this.#database.all(
        'SELECT DISTINCT sha256 FROM chunks WHERE sha256 > ? ORDER BY sha256 LIMIT ?',
        after,
        PAGE_ROWS,
      ) as { sha256: Uint8Array }[];
      yield Buffer.concat(rows.map(({ sha256 }) => sha256));
      after = rows[PAGE_ROWS - 1]?.sha256;
    }
  }

  findEntry(volume: number, path: string): IndexedEntry | undefined {
    return this.#database.get(
      'SELECT id, volume, kind, size FROM entries WHERE volume = ? AND path = ?',
      volume,
      path,
    ) as IndexedEntry | undefined;
  }

  putEntry(volume: number, entry: TreeEntry, isFresh: boolean): IndexedEntry {
    const { path, size } = entry;
    const kind = kindOf(entry);
    const encoded = encodeTreeEntry(entry);
    const previous = this.findEntry(volume, path);
    if (previous?.kind === kind && !isFresh) {
      this.#database.run('UPDATE entries SET size = ?, encoded = ? WHERE id = ?', size, encoded, previous.id);
      if (size < previous.size) {
        this.#truncate(previous.id, size);
      }
      return { ...previous, size };
    }
    if (previous !== undefined) {
      this.remove(volume, path);
    }
    const sql = 'INSERT INTO entries VALUES (NULL, ?, ?, ?, ?, ?)';
    return { id: this.#database.run(sql, volume, path, kind, size, encoded), volume, kind, size };
  }

  /** Removes a path and everything below it. */
  remove(volume: number, path: string): void {
    // "0" follows "/", and paths only have characters below U+0100.
    const ranges =
      path === ''
        ? [['', '\u0100']]
        : [
            [path, `${path}\u0001`],
            [`${path}/`, `${path}0`],
          ];
    const matching = 'FROM entries WHERE volume = ? AND path >= ? AND path < ?';
    for (const range of ranges) {
      this.#database.run(`DELETE FROM extents WHERE entry IN (SELECT id ${matching})`, volume, ...range);
      this.#database.run(`DELETE ${matching}`, volume, ...range);
    }
  }

  putExtent(file: Pick<IndexedEntry, 'id' | 'volume'>, position: number, chunk: ChunkLocation): void {
    this.#database.run(
      'INSERT OR REPLACE INTO extents VALUES (?, ?, ?, ?, ?, ?)',
      ...[file.id, position, chunk.pack, chunk.number, chunk.length, Number(chunk.volume !== file.volume)],
    );
  }

  punchHole(file: IndexedEntry, offset: number, length: number): void {
    const end = offset + length;
    if (offset % CHUNK_BYTES !== 0 || (end % CHUNK_BYTES !== 0 && end < file.size)) {
      throw protocolError('a hole is not aligned to chunks');
    }
    this.#database.run(
      'DELETE FROM extents WHERE entry = ? AND position >= ? AND position < ?',
      file.id,
      offset / CHUNK_BYTES,
      Math.ceil(end / CHUNK_BYTES),
    );
  }

  /** Some of the extents that a manifest cannot refer to: their chunk was truncated, or is in a pack of another volume. */
  extentsToCopy(): (Extent & { readonly volume: number })[] {
    return this.#database.all(
      `SELECT entry, position, pack, number, length, volume FROM extents INDEXED BY extents_to_copy
       CROSS JOIN entries ON id = entry WHERE needsCopy ORDER BY pack LIMIT ?`,
      PAGE_ROWS,
    ) as (Extent & { volume: number })[];
  }

  /** Sorted by path, so a directory comes before its contents. */
  entries(volume: number): Iterable<{ readonly id: number; readonly encoded: Uint8Array }> {
    const sql = 'SELECT id, encoded FROM entries WHERE volume = ? ORDER BY path';
    return this.#database.iterate(sql, volume) as Iterable<{ id: number; encoded: Uint8Array }>;
  }

  extents(entry: number): Iterable<Extent> {
    const sql = 'SELECT entry, position, pack, number, length FROM extents WHERE entry = ? ORDER BY position';
    return this.#database.iterate(sql, entry) as Iterable<Extent>;
  }

  /** Returns true the first time that it is called for a chunk. */
  markUsed({ pack, number }: Extent): boolean {
    return (
      this.#database.get('INSERT OR IGNORE INTO used VALUES (?, ?) RETURNING 1', pack, number) !== undefined
    );
  }

  #truncate(entry: number, size: number): void {
    const sql = 'DELETE FROM extents WHERE entry = ? AND position >= ?';
    this.#database.run(sql, entry, Math.ceil(size / CHUNK_BYTES));
    const rest = size % CHUNK_BYTES;
    this.#database.run(
      'UPDATE extents SET length = ?, needsCopy = 1 WHERE entry = ? AND position = ? AND length > ?',
      ...[rest, entry, Math.floor(size / CHUNK_BYTES), rest],
    );
  }
}

export function protocolError(problem: string): SwarmError {
  return new SwarmError('data_loss', `the node sent an invalid snapshot: ${problem}`);
}
