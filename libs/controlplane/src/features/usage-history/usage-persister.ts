import { mkdir, readFile, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';

import { writeFileAtomically } from '@skep/io/fs';
import { SwarmError, errorMessage } from '@skep/kernel';

import type { Controller, ControllerPorts } from '../../consensus/leadership/controller.ts';
import { decodePages, encodePage } from './usage-file.ts';
import { yieldTo, type UsageReplica } from './usage-replica.ts';

/** The shortest step of the history. */
const SAVE_INTERVAL_MS = 30_000;
/** A checkpoint is large, and must not fill a nearly full disk again and again. */
const RETRY_MS = 300_000;
/** Deltas between two checkpoints. It limits the disk space and the time to load. */
const DELTAS_MAX = 60;
/** The data that is encoded between two yields. A delta has many more series per byte than a checkpoint. */
const PAGE_BYTES = { checkpoint: 128 * 1024, delta: 32 * 1024 } as const;
/** Twice the size of the largest history. */
const FILE_BYTES_MAX = 96 * 1024 * 1024;
const CLOCK_SKEW_MS = 300_000;
const FILE_NAME = /^\d{12}\.usage$/;

interface Saved {
  readonly untilMs: number;
  readonly generation: number;
  readonly deltas: number;
}

/**
 * Saves a manager's usage history to a directory, and loads it in the background after a restart. A checkpoint has the
 * entire history and replaces all earlier files. A delta has the steps since the previous file. Merging is idempotent,
 * so any subset of the files is a valid history.
 */
export class UsagePersister implements Controller {
  readonly retryMs = RETRY_MS;
  readonly #ports: ControllerPorts;
  readonly #replica: UsageReplica;
  readonly #directory: string;
  /** The number of the newest file. Undefined until the files are loaded. */
  #sequence: number | undefined;
  #saved: Saved | undefined;

  constructor(ports: ControllerPorts, replica: UsageReplica, directory: string) {
    this.#ports = ports;
    this.#replica = replica;
    this.#directory = directory;
  }

  async reconcile(): Promise<number> {
    this.#sequence ??= await this.#load();
    const { untilMs } = this.#replica.position;
    if (untilMs > 0 && untilMs !== this.#saved?.untilMs) {
      this.#sequence += 1;
      await this.#save(`${String(this.#sequence).padStart(12, '0')}.usage`, untilMs);
    }
    return SAVE_INTERVAL_MS;
  }

  /** Merges all files, oldest first. Returns the number of the newest. */
  async #load(): Promise<number> {
    const names = await this.#list();
    // A crash during a write leaves a temporary file.
    await this.#remove(names.filter((name) => name.endsWith('.tmp')));
    const files = names.filter((name) => FILE_NAME.test(name));
    let untilMs = 0;
    for (const name of files) {
      const path = join(this.#directory, name);
      try {
        untilMs = Math.max(untilMs, await this.#loadFile(path));
      } catch (error) {
        this.#ports.log.warn({ err: errorMessage(error), path }, 'ignoring an unreadable usage history file');
      }
    }
    if (untilMs > 0) {
      this.#replica.markRestored(untilMs);
      this.#ports.log.info({ files: files.length, untilMs }, 'usage history loaded');
    }
    return Number.parseInt(files.at(-1) ?? '0', 10);
  }

  /** Returns the time up to which the file has data. The pages before a damaged one stay merged. */
  async #loadFile(path: string): Promise<number> {
    const stats = await stat(path);
    if (!stats.isFile() || stats.size > FILE_BYTES_MAX) {
      throw new SwarmError('data_loss', `not a regular file of at most ${String(FILE_BYTES_MAX)} bytes`);
    }
    let untilMs = 0;
    for (const page of decodePages(await readFile(path))) {
      // Steps in the future would push the current ones out of the ring buffers.
      if (page.untilMs > this.#ports.clock.nowMs() + CLOCK_SKEW_MS) {
        throw new SwarmError('data_loss', 'its data is in the future; check the clock of this host');
      }
      await this.#replica.merge(page);
      ({ untilMs } = page);
    }
    return untilMs;
  }

  async #save(name: string, untilMs: number): Promise<void> {
    const { generation } = this.#replica;
    const saved = this.#saved;
    const isDelta = saved?.generation === generation && saved.untilMs < untilMs && saved.deltas < DELTAS_MAX;
    const replaced = isDelta ? [] : (await this.#list()).filter((each) => FILE_NAME.test(each));
    // After a failure, the next file is a checkpoint.
    this.#saved = undefined;
    await writeFileAtomically(
      join(this.#directory, name),
      this.#frames(isDelta ? saved.untilMs : 0, untilMs),
    );
    this.#saved = { untilMs, generation, deltas: isDelta ? saved.deltas + 1 : 0 };
    await this.#remove(replaced);
  }

  async *#frames(sinceMs: number, nowMs: number): AsyncGenerator<Uint8Array, void> {
    const bytesMax = sinceMs === 0 ? PAGE_BYTES.checkpoint : PAGE_BYTES.delta;
    for (let after: string | undefined = ''; after !== undefined;) {
      const page = this.#replica.history.changes({ sinceMs, after }, { nowMs, bytesMax });
      yield encodePage(page);
      await yieldTo(this.#ports.timers);
      after = page.next;
    }
  }

  /** Returns the sorted entries of the directory, which it creates if necessary. */
  async #list(): Promise<string[]> {
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    return (await readdir(this.#directory)).sort();
  }

  async #remove(names: readonly string[]): Promise<void> {
    for (const name of names) {
      await rm(join(this.#directory, name), { recursive: true, force: true });
    }
  }
}
