import { SwarmError } from '@skep/kernel';
import { CHUNK_BYTES, decodeTreeEntry, type TreeEntry } from '@skep/wire';

import type { ArchiveFiles } from '../backups/archive/archive-files.ts';
import { describeCopy } from '../backups/archive/archive-names.ts';
import { decodeManifestPart, type Run } from '../backups/archive/manifest.ts';
import { decodePack, type Chunk } from '../backups/archive/pack.ts';
import { ScratchDatabase } from '../backups/archive/scratch-database.ts';
import type { ArchiveHead } from '../backups/format/backup-file.ts';

/** `inode` is the key of the entry that has the content. `runs` has only the runs that are still to be read. */
const SCHEMA = `
  CREATE TABLE entries (id INTEGER PRIMARY KEY, key BLOB UNIQUE, inode BLOB, encoded BLOB);
  CREATE INDEX entries_by_inode ON entries (inode, key);
  CREATE TABLE runs (
    entry INTEGER, position INTEGER, pack INTEGER, number INTEGER, count INTEGER, PRIMARY KEY (entry, position)
  ) WITHOUT ROWID;
  CREATE INDEX runs_by_pack ON runs (pack);
  CREATE TABLE spool (pack INTEGER, number INTEGER, bytes BLOB, UNIQUE (pack, number))`;

/** Each name, with the first name of its inode and the entry that has its content. */
const ENTRIES = `
  SELECT name.key, (SELECT min(key) FROM entries WHERE inode = name.inode) AS first, content.id, content.encoded
  FROM entries name LEFT JOIN entries content ON content.key = name.inode ORDER BY name.key`;
const RUNS = 'SELECT * FROM runs WHERE entry = ? ORDER BY position';

interface EntryRow {
  readonly key: Uint8Array;
  readonly first: Uint8Array;
  readonly id: number;
  readonly encoded: Uint8Array | null;
}

/** An entry of a volume. Its functions are valid until the next entry is read. */
export interface TreeFile {
  readonly entry: TreeEntry;
  /** The ranges that have data, in order. The rest of the file is zeros. Call it before `chunks`. */
  readonly extents: () => Iterable<{ readonly offset: number; readonly length: number }>;
  /** The data of these ranges. */
  readonly chunks: () => AsyncIterable<{ readonly offset: number; readonly bytes: Uint8Array }>;
}

/**
 * Reads a copy file by file, depth first, with each hard link after its target. Unlike a restore, it needs no random access
 * to its output. @throws SwarmError `data_loss` that names the copy.
 */
export async function* readTree(
  files: ArchiveFiles,
  head: ArchiveHead,
): AsyncGenerator<TreeFile, void, void> {
  const database = await ScratchDatabase.open(SCHEMA);
  try {
    await loadManifest(files, head, database);
    const reader = new ContentReader(files, head, database);
    for (const { key, first, id, encoded } of database.iterate(ENTRIES) as Iterable<EntryRow>) {
      if (encoded === null) {
        throw inconsistent(head);
      }
      const link = Buffer.compare(key, first) === 0 ? {} : { hardLinkTo: pathOf(first), size: 0 };
      const entry = { ...decodeTreeEntry(encoded), path: pathOf(key), ...link };
      yield {
        entry,
        extents: () => reader.extents(id, entry.size),
        chunks: () => reader.chunks(id, entry.size),
      };
      await files.yieldIfDue();
    }
  } finally {
    database.close();
  }
}

/** With NUL as the separator, the content of a directory sorts directly after it. */
const keyOf = (path: string): Buffer => Buffer.from(`/${path}`.replaceAll('/', '\0'), 'latin1');
const pathOf = (key: Uint8Array): string => Buffer.from(key).toString('latin1', 1).replaceAll('\0', '/');

async function loadManifest(
  files: ArchiveFiles,
  head: ArchiveHead,
  database: ScratchDatabase,
): Promise<void> {
  let entry = 0;
  for (const id of head.manifest) {
    for (const item of decodeManifestPart(await files.readData(head, 'manifest', id))) {
      if (item instanceof Uint8Array) {
        const { path, hardLinkTo } = decodeTreeEntry(item);
        entry = database.run(
          'INSERT INTO entries VALUES (NULL, ?, ?, ?)',
          keyOf(path),
          keyOf(hardLinkTo || path),
          item,
        );
      } else {
        const { position, pack, number, count } = item;
        database.run('INSERT INTO runs VALUES (?, ?, ?, ?, ?)', entry, position, pack, number, count);
      }
    }
  }
}

/**
 * Downloads each pack once and keeps one in memory. After incremental backups, a file alternates between many packs, so the
 * chunks that are needed later wait in the temporary database.
 */
class ContentReader {
  readonly #files: ArchiveFiles;
  readonly #head: ArchiveHead;
  readonly #database: ScratchDatabase;
  readonly #spooled = new Set<number>();
  #pack = -1;
  #chunks: readonly Chunk[] = [];

  constructor(files: ArchiveFiles, head: ArchiveHead, database: ScratchDatabase) {
    this.#files = files;
    this.#head = head;
    this.#database = database;
  }

  *extents(entry: number, size: number): ReturnType<TreeFile['extents']> {
    for (const { position, count } of this.#database.iterate(RUNS, entry) as Iterable<Run>) {
      const offset = position * CHUNK_BYTES;
      yield { offset, length: Math.min(count * CHUNK_BYTES, size - offset) };
    }
  }

  async *chunks(entry: number, size: number): ReturnType<TreeFile['chunks']> {
    const database = this.#database;
    for (const { position, pack, number, count } of database.iterate(RUNS, entry) as Iterable<Run>) {
      if (pack !== this.#pack && !this.#spooled.has(pack)) {
        await this.#download(pack);
      }
      for (let index = 0; index < count; index += 1) {
        const offset = (position + index) * CHUNK_BYTES;
        const length = Math.min(CHUNK_BYTES, size - offset);
        const bytes = this.#chunk(pack, number + index);
        if (bytes.length > length) {
          throw inconsistent(this.#head);
        }
        // A chunk is short if its file was extended with zeros during the backup.
        yield { offset, bytes: bytes.length === length ? bytes : Buffer.concat([bytes], length) };
      }
      database.run('DELETE FROM runs WHERE entry = ? AND position = ?', entry, position);
      if (database.get('SELECT 1 FROM runs WHERE pack = ?', pack) === undefined) {
        database.run('DELETE FROM spool WHERE pack = ?', pack);
      }
    }
  }

  async #download(pack: number): Promise<void> {
    const [id] = this.#head.packs[pack] ?? [];
    if (id === undefined) {
      throw inconsistent(this.#head);
    }
    const previous = this.#pack;
    const remaining = this.#database.iterate(
      'SELECT DISTINCT number, count FROM runs WHERE pack = ?',
      previous,
    );
    for (const { number, count } of remaining as Iterable<Pick<Run, 'number' | 'count'>>) {
      for (let each = number; each < number + count; each += 1) {
        this.#database.run(
          'INSERT OR IGNORE INTO spool VALUES (?, ?, ?)',
          previous,
          each,
          this.#chunk(previous, each),
        );
      }
      this.#spooled.add(previous);
    }
    this.#chunks = decodePack(await this.#files.readData(this.#head, 'pack', id));
    this.#pack = pack;
  }

  #chunk(pack: number, number: number): Uint8Array {
    const sql = 'SELECT bytes FROM spool WHERE pack = ? AND number = ?';
    const chunk = pack === this.#pack ? this.#chunks[number] : this.#database.get(sql, pack, number);
    if (chunk === undefined) {
      throw inconsistent(this.#head);
    }
    return (chunk as Pick<Chunk, 'bytes'>).bytes;
  }
}

function inconsistent(head: ArchiveHead): SwarmError {
  return new SwarmError('data_loss', `${describeCopy(head)}: the manifest does not match the packs`);
}
