import { readFileSync, readdirSync } from 'node:fs';
import { readFile, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { trackStreamedBytes } from '@skep/io/buffer-gc';
import { Mutex } from '@skep/io/concurrency';
import { syncDirectory } from '@skep/io/fs';
import { SwarmError, errorMessage } from '@skep/kernel';
import {
  ByteReader,
  ByteWriter,
  readSnapshotMeta,
  writeSnapshotMeta,
  type Snapshot,
  type SnapshotMeta,
} from '@skep/raft';

import type { DataKeys } from './data-key.ts';
import { ensureDirectory, streamFileDurably } from './durable-file.ts';
import { encodeFrame, frameAt, openFrame, reencryptFrames } from './frame.ts';

const SNAPSHOT_NAME = /^(\d{16})-(\d{16})\.snapshot$/;
const CHUNK_BYTES = 1024 * 1024;
/** The minimum number of retained snapshots, in case the newest is corrupt. */
const RETAINED_MIN = 2;

function snapshotName(logIndex: number, term: number): string {
  return `${String(logIndex).padStart(16, '0')}-${String(term).padStart(16, '0')}.snapshot`;
}

/** Stores the snapshots of a member. Files are written atomically, so a partial one is never loaded. */
export class SnapshotStore {
  readonly #folder: string;
  readonly #keys: DataKeys;
  /** Serializes file access, so that a removal never hits a file that is being read or written. */
  readonly #files = new Mutex();

  constructor(folder: string, keys: DataKeys) {
    this.#folder = folder;
    this.#keys = keys;
    ensureDirectory(folder);
  }

  /** Durably saves a snapshot. Older ones remain until {@link removeOld}. */
  async save(snapshot: Snapshot): Promise<void> {
    const { logIndex, term } = snapshot.meta;
    const path = join(this.#folder, snapshotName(logIndex, term));
    await this.#files.run(() => streamFileDurably(path, this.#frames(snapshot)));
  }

  *#frames(snapshot: Snapshot): Generator<Uint8Array> {
    const head = new ByteWriter();
    writeSnapshotMeta(head, snapshot.meta);
    head.uint(snapshot.data.length);
    yield encodeFrame(this.#keys, { file: 'snapshot', sequence: 0 }, head.written);
    for (let i = 0; i * CHUNK_BYTES < snapshot.data.length; i += 1) {
      const chunk = snapshot.data.subarray(i * CHUNK_BYTES, (i + 1) * CHUNK_BYTES);
      yield encodeFrame(this.#keys, { file: 'snapshot', sequence: i + 1 }, chunk);
      trackStreamedBytes(2 * chunk.length);
    }
  }

  /**
   * Loads the newest snapshot, if any.
   * @throws SwarmError `data_loss` if it is corrupt. There is no silent fallback to an older one, because the log after
   * it may be gone.
   */
  loadNewest(): Snapshot | undefined {
    const path = this.#snapshotPaths(readdirSync(this.#folder)).at(-1);
    return path === undefined ? undefined : this.#load(path, () => readFileSync(path));
  }

  /**
   * Loads the snapshot at this index and term.
   * @throws SwarmError `not_found` if it was removed, `data_loss` if it is corrupt.
   */
  load(meta: Pick<SnapshotMeta, 'logIndex' | 'term'>): Promise<Snapshot> {
    const name = snapshotName(meta.logIndex, meta.term);
    const path = join(this.#folder, name);
    return this.#files.run(async () => {
      if (!(await readdir(this.#folder)).includes(name)) {
        throw new SwarmError('not_found', `snapshot ${name} no longer exists`);
      }
      const file = await readFile(path);
      return this.#load(path, () => file);
    });
  }

  /** Re-encrypts all snapshots with the current key, replacing each atomically. */
  reencrypt(): Promise<void> {
    return this.#files.run(async () => {
      for (const path of this.#snapshotPaths(await readdir(this.#folder))) {
        const reencrypted = reencryptFrames(this.#keys, 'snapshot', await readFile(path));
        if (reencrypted !== undefined) {
          await streamFileDurably(path, [reencrypted]);
        }
      }
    });
  }

  /** Returns the snapshots among the directory's entries, oldest first. */
  #snapshotPaths(names: readonly string[]): readonly string[] {
    return names
      .filter((name) => SNAPSHOT_NAME.test(name))
      .sort()
      .map((name) => join(this.#folder, name));
  }

  #load(path: string, read: () => Buffer): Snapshot {
    try {
      return this.#decode(read());
    } catch (error) {
      throw new SwarmError(
        'data_loss',
        `the snapshot ${path} is corrupt: ${errorMessage(error)}. If a majority of the other managers is healthy, ` +
          'remove this manager from the cluster, delete its data directory and join it again; otherwise, restore the ' +
          'directory from a backup.',
        { cause: error, details: { path } },
      );
    }
  }

  #decode(file: Buffer): Snapshot {
    const chunks: Buffer[] = [];
    let offset = 0;
    for (let sequence = 0; offset < file.length; sequence += 1) {
      const frame = frameAt(file, offset);
      if (frame?.sequence !== sequence) {
        throw new SwarmError('data_loss', `expected part ${String(sequence)} at byte ${String(offset)}`);
      }
      chunks.push(openFrame(this.#keys, 'snapshot', frame));
      offset = frame.endOffset;
    }
    const reader = new ByteReader(chunks.shift() ?? new Uint8Array(0));
    const meta = readSnapshotMeta(reader);
    const sizeBytes = reader.uint();
    reader.end();
    const data = Buffer.concat(chunks);
    if (data.length !== sizeBytes) {
      throw new SwarmError('data_loss', `it contains ${String(data.length)} of ${String(sizeBytes)} bytes`);
    }
    return { meta, data };
  }

  /** Removes temporary files, and all snapshots except the newest and `keepOld` older ones (at least one). */
  removeOld(keepOld = 0): Promise<void> {
    const retainedCount = Math.max(RETAINED_MIN, keepOld + 1);
    return this.#files.run(async () => {
      const names = await readdir(this.#folder);
      const stale = names.filter((name) => name.endsWith('.tmp')).map((name) => join(this.#folder, name));
      for (const path of [...stale, ...this.#snapshotPaths(names).slice(0, -retainedCount)]) {
        await rm(path, { force: true });
      }
      await syncDirectory(this.#folder);
    });
  }
}
