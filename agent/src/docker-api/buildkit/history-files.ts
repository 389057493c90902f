import { mkdir, readFile, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { FrameReader, HISTORY, frameMessage, type HistoryRecord } from '@skep/buildkit';
import { writeFileAtomically } from '@skep/io/fs';
import { sha256Hex } from '@skep/kernel';

/** Stores each completed build in its own directory. Only root can read it, because records hold build arguments. */
export class HistoryFiles {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Returns all records, oldest first. Deletes those that are incomplete or corrupt. */
  async load(): Promise<HistoryRecord[]> {
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    const records: HistoryRecord[] = [];
    for (const name of await readdir(this.#directory)) {
      const path = join(this.#directory, name);
      const record = await readRecord(join(path, 'record'));
      if (record !== undefined && record.completedAt !== null && this.#pathOf(record.ref) === path) {
        records.push(record);
      } else {
        await rm(path, { recursive: true, force: true });
      }
    }
    const startOf = ({ createdAt }: HistoryRecord): number =>
      Number(createdAt.seconds) + createdAt.nanos / 1e9;
    return records.sort((a, b) => startOf(a) - startOf(b));
  }

  /** Writes the record last, so that every stored record has its log. */
  async save(record: HistoryRecord, log: AsyncIterable<Uint8Array>): Promise<void> {
    const path = this.#pathOf(record.ref);
    const frames: Buffer[] = [];
    for await (const message of log) {
      frames.push(frameMessage(message));
    }
    await mkdir(path, { recursive: true, mode: 0o700 });
    await writeFileAtomically(join(path, 'log'), Buffer.concat(frames));
    await writeFileAtomically(join(path, 'record'), HISTORY.record.encode(record));
  }

  async readLog(ref: string): Promise<Uint8Array[]> {
    return new FrameReader().push(await readFile(join(this.#pathOf(ref), 'log')));
  }

  remove(ref: string): Promise<void> {
    return rm(this.#pathOf(ref), { recursive: true, force: true });
  }

  /** The client chooses the ref, so it is not safe as a file name. */
  #pathOf(ref: string): string {
    return join(this.#directory, sha256Hex(Buffer.from(ref)));
  }
}

/** Returns undefined for a missing or undecodable file. Throws other I/O errors, which may be temporary. */
async function readRecord(path: string): Promise<HistoryRecord | undefined> {
  try {
    return HISTORY.record.decode(await readFile(path));
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (syscall !== undefined && code !== 'ENOENT' && code !== 'ENOTDIR') {
      throw error;
    }
    return undefined;
  }
}
