import { createHash } from 'node:crypto';
import { DatabaseSync, type StatementSync } from 'node:sqlite';
import { setImmediate } from 'node:timers/promises';

import { SwarmError } from '@skep/kernel';
import { CHUNK_BYTES, type TreeRecord } from '@skep/wire';

import { isZero } from './block-diff.ts';

const HASH_BYTES = 32;
/** Inserts between two turns of the event loop. */
const BATCH_HASHES = 2048;

/** The chunks that the receiver of a snapshot has. The set is on disk, so memory does not grow with the volume. */
export class KnownChunks {
  readonly #database: DatabaseSync;
  readonly #insert: StatementSync;

  constructor(path: string) {
    this.#database = new DatabaseSync(path);
    try {
      // The file is temporary, so one transaction without a journal lasts for its whole life.
      this.#database.exec(`
        PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA cache_size = -8192;
        CREATE TABLE chunks (sha256 BLOB PRIMARY KEY) WITHOUT ROWID;
        BEGIN`);
      this.#insert = this.#database.prepare('INSERT OR IGNORE INTO chunks VALUES (?)');
    } catch (error: unknown) {
      this.#database.close();
      throw error;
    }
  }

  /** Adds concatenated SHA-256 hashes. */
  async load(hashes: AsyncIterable<Uint8Array>): Promise<void> {
    let rest = Buffer.alloc(0);
    let count = 0;
    for await (const bytes of hashes) {
      rest = Buffer.concat([rest, bytes]);
      for (; rest.length >= HASH_BYTES; rest = rest.subarray(HASH_BYTES)) {
        this.#insert.run(rest.subarray(0, HASH_BYTES));
        count += 1;
        if (count % BATCH_HASHES === 0) {
          await setImmediate();
        }
      }
    }
    if (rest.length > 0) {
      throw new SwarmError('invalid_argument', 'the list of known chunks ends with an incomplete hash');
    }
  }

  /** Returns one record for each chunk of `bytes`. A chunk is `data` only the first time. */
  *deduplicate(fileOffset: number, bytes: Uint8Array): Generator<TreeRecord> {
    for (let start = 0; start < bytes.length; start += CHUNK_BYTES) {
      const chunk = bytes.subarray(start, start + CHUNK_BYTES);
      const offset = fileOffset + start;
      if (isZero(chunk)) {
        yield { type: 'hole', offset, length: chunk.length };
        continue;
      }
      const sha256 = createHash('sha256').update(chunk).digest();
      yield this.#insert.run(sha256).changes === 0
        ? { type: 'chunk', offset, length: chunk.length, sha256 }
        : { type: 'data', offset, bytes: chunk };
    }
  }

  close(): void {
    this.#database.close();
  }
}
