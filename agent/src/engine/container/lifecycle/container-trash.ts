import { mkdirSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';

import type { Logger } from 'pino';

import { isDiskFull } from '@skep/io/fs';
import { reapLater, startProgram } from '../../../process/posix-spawn.ts';

/** Containers are often removed in bursts. */
const THROTTLE_MS = 100;
/** Maximum number of paths per `rm` process. */
const BATCH_MAX = 500;

/**
 * Deletes directories in batches with a background `rm`. Deleting them in this process would cost several milliseconds
 * per container. The next startup removes whatever is left in `directory`.
 */
export class ContainerTrash {
  readonly #directory: string;
  readonly #log: Pick<Logger, 'warn'>;
  #pending: string[] = [];
  #isThrottled = false;

  constructor(directory: string, log: Pick<Logger, 'warn'>) {
    this.#directory = directory;
    this.#log = log;
  }

  /**
   * Moves a directory to the trash. If the disk is full, deletes it in place. After any other failure, the next startup
   * removes it.
   */
  async put(directory: string, name: string): Promise<void> {
    const target = join(this.#directory, name);
    try {
      await rename(directory, target).catch(() => {
        mkdirSync(this.#directory, { recursive: true });
        return rename(directory, target);
      });
    } catch (error: unknown) {
      if (isDiskFull(error)) {
        await rm(directory, { recursive: true, force: true }).catch((err: unknown) => this.#warn(err));
      }
      return;
    }
    this.#pending.push(target);
    if (!this.#isThrottled) {
      this.#empty();
    }
  }

  /**
   * Deletes the pending directories immediately, because the user may need the disk space. Later ones wait for the next
   * batch.
   */
  #empty(): void {
    this.#isThrottled = true;
    setTimeout(() => {
      this.#isThrottled = false;
      if (this.#pending.length > 0) {
        this.#empty();
      }
    }, THROTTLE_MS).unref();
    const environment = { PATH: process.env['PATH'] ?? '/usr/bin:/bin' };
    while (this.#pending.length > 0) {
      const args = ['-rf', '--', ...this.#pending.splice(0, BATCH_MAX)];
      try {
        reapLater(startProgram({ command: 'rm', args, environment, descriptors: new Map() }));
      } catch (err: unknown) {
        this.#warn(err);
      }
    }
  }

  #warn(err: unknown): void {
    this.#log.warn({ err }, 'failed to delete the files of removed containers; retrying at the next start');
  }
}
