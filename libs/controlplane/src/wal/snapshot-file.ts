import { readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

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
import { ensureDirectory, streamFileDurably, syncDirectory } from './durable-file.ts';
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
  readonly #saving = new Set<Promise<void>>();

  constructor(folder: string, keys: DataKeys) {
    this.#folder = folder;
    this.#keys = keys;
    ensureDirectory(folder);
  }

  /** Durably saves a snapshot. Older ones remain until {@link removeOld}. */
  async save(snapshot: Snapshot): Promise<void> {
    const { logIndex, term } = snapshot.meta;
    const path = join(this.#folder, snapshotName(logIndex, term));
    const saving = streamFileDurably(path, this.#frames(snapshot));
    this.#saving.add(saving);
    await saving.finally(() => this.#saving.delete(saving));
  }

  *#frames(snapshot: Snapshot): Generator<Uint8Array> {
    const head = new ByteWriter();
    writeSnapshotMeta(head, snapshot.meta);
    head.uint(snapshot.data.length);
    yield encodeFrame(this.#keys, { file: 'snapshot', sequence: 0 }, head.written);
    for (let i = 0; i * CHUNK_BYTES < snapshot.data.length; i += 1) {
      const chunk = snapshot.data.subarray(i * CHUNK_BYTES, (i + 1) * CHUNK_BYTES);
      yield encodeFrame(this.#keys, { file: 'snapshot', sequence: i + 1 }, chunk);
    }
  }

  /**
   * Loads the newest snapshot, if any.
   * @throws SwarmError `data_loss` if it is corrupt. There is no silent fallback to an older one, because the log after
   * it may be gone.
   */
  loadNewest(): Snapshot | undefined {
    const name = this.#names().at(-1);
    return name === undefined ? undefined : this.#load(join(this.#folder, name));
  }

  /**
   * Loads the snapshot at this index and term.
   * @throws SwarmError `not_found` if it was removed, `data_loss` if it is corrupt.
   */
  load(meta: Pick<SnapshotMeta, 'logIndex' | 'term'>): Snapshot {
    const name = snapshotName(meta.logIndex, meta.term);
    if (!this.#names().includes(name)) {
      throw new SwarmError('not_found', `snapshot ${name} no longer exists`);
    }
    return this.#load(join(this.#folder, name));
  }

  /** Re-encrypts all snapshots with the current key, replacing each atomically. */
  async reencrypt(): Promise<void> {
    // A save that started before the rotation uses both keys.
    await Promise.allSettled(this.#saving);
    for (const name of this.#names()) {
      const path = join(this.#folder, name);
      const reencrypted = reencryptFrames(this.#keys, 'snapshot', readFileSync(path));
      if (reencrypted !== undefined) {
        await streamFileDurably(path, [reencrypted], () => this.#names().includes(name));
      }
    }
  }

  #names(): readonly string[] {
    return readdirSync(this.#folder)
      .filter((name) => SNAPSHOT_NAME.test(name))
      .sort();
  }

  #load(path: string): Snapshot {
    try {
      return this.#decode(readFileSync(path));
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
  removeOld(keepOld = 0): void {
    const retainedCount = Math.max(RETAINED_MIN, keepOld + 1);
    const stale = readdirSync(this.#folder).filter((name) => name.endsWith('.tmp'));
    const names = this.#names();
    for (const name of [...stale, ...names.slice(0, Math.max(0, names.length - retainedCount))]) {
      rmSync(join(this.#folder, name), { force: true });
    }
    syncDirectory(this.#folder);
  }
}
