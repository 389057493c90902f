import { globSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { SwarmError } from '@skep/kernel';

import type { RunRecord } from './run-record.ts';

const RECORD_FILE = 'run.json';

/** The runs of one command on disk. Each has a numbered directory with its record and the logs of its jobs. */
export class RunStore {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  folderOf({ number }: RunRecord): string {
    return join(this.#folder, String(number));
  }

  /** Returns the runs, newest first. */
  list(): readonly RunRecord[] {
    return globSync(`*/${RECORD_FILE}`, { cwd: this.#folder })
      .map((file) => readRecord(join(this.#folder, file)))
      .toSorted((a, b) => b.number - a.number);
  }

  /** Replaces the record atomically, so that it survives a kill or a power loss. */
  save(run: RunRecord): void {
    const path = join(this.folderOf(run), RECORD_FILE);
    mkdirSync(this.folderOf(run), { recursive: true });
    writeFileSync(`${path}.new`, `${JSON.stringify(run, null, 2)}\n`, { flush: true });
    renameSync(`${path}.new`, path);
  }

  remove(run: RunRecord): void {
    rmSync(this.folderOf(run), { recursive: true, force: true });
  }
}

function readRecord(path: string): RunRecord {
  try {
    const run = JSON.parse(readFileSync(path, 'utf8')) as RunRecord;
    if (Number.isInteger(run.number) && [run.targets, run.jobs, run.results].every(Array.isArray)) {
      return run;
    }
  } catch {
    // Reported below.
  }
  throw new SwarmError('failed_precondition', `${path} is not a readable record of a run: delete it`);
}
