import { mkdirSync, readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import { readTextIfPresent, removeTreeSync, writeFileAtomically } from '@skep/io/fs';
import { tryParseJson } from '@skep/kernel';
import { BuildRecord } from '@skep/model';

export const RECORDS_MAX = 100;

const INTERRUPTED = {
  code: 'unavailable',
  message: 'swarmd stopped during the build; start the build again',
};

/** The records and logs of the latest builds of a node: `<id>.json` and `<id>.log` in one directory. */
export class BuildStore {
  readonly #directory: string;
  readonly #records = new Map<string, BuildRecord>();

  /** Loads the records. One that is still running belongs to an earlier process, so its build has failed. */
  constructor(directory: string) {
    this.#directory = directory;
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const names = readdirSync(directory);
    for (const name of names.filter((each) => each.endsWith('.json'))) {
      const { data } = BuildRecord.safeParse(tryParseJson(readTextIfPresent(join(directory, name)) ?? ''));
      if (data !== undefined) {
        this.#records.set(
          data.id,
          data.state === 'running' ? { ...data, state: 'failed', error: INTERRUPTED } : data,
        );
      }
    }
    for (const name of names.filter((each) => !this.#records.has(each.replace(/\.(?:json|log)$/, '')))) {
      removeTreeSync(join(directory, name));
    }
  }

  /** Newest first. */
  list(): BuildRecord[] {
    return [...this.#records.values()].sort((a, b) => b.startedAtMs - a.startedAtMs);
  }

  get(id: string): BuildRecord | undefined {
    return this.#records.get(id);
  }

  logOf(id: string): string {
    return readTextIfPresent(this.#path(id, 'log')) ?? '';
  }

  /** A directory for the temporary files of a build. The caller removes it, or else the next process does. */
  scratchOf(id: string): string {
    return this.#path(id, 'scratch');
  }

  /** Stores a record, and removes the oldest finished ones. The record is listed even if the disk is full. */
  async save(record: BuildRecord, log?: string): Promise<void> {
    this.#records.set(record.id, record);
    const expired = this.list()
      .slice(RECORDS_MAX)
      .filter(({ state }) => state !== 'running');
    for (const { id } of expired) {
      this.#records.delete(id);
      await Promise.all(['json', 'log'].map((type) => rm(this.#path(id, type), { force: true })));
    }
    if (log !== undefined) {
      await writeFileAtomically(this.#path(record.id, 'log'), log);
    }
    await writeFileAtomically(this.#path(record.id, 'json'), JSON.stringify(record));
  }

  #path(id: string, type: string): string {
    return join(this.#directory, `${id}.${type}`);
  }
}
