import { mkdirSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';

import type { Logger } from 'pino';

import { isDiskFull } from '@skep/oci';

import { reapLater, startProgram } from '../../process/posix-spawn.ts';

/** Containers are often removed in bursts. */
const PAUSE_MS = 100;
/** Maximum number of paths per `rm` process. */
const BATCH_MAX = 500;

/**
 * Deletes directories in batches with a background `rm`. Deleting them in this process would cost several milliseconds
 * per container. The next startup removes whatever is left in `directory`.
 */
export class ContainerTrash {
  readonly #folder: string;
  readonly #log: Pick<Logger, 'warn'>;
  #waiting: string[] = [];
  #isPausing = false;

  constructor(folder: string, log: Pick<Logger, 'warn'>) {
    this.#folder = folder;
    this.#log = log;
  }

  /**
   * Moves a directory to the trash. If the disk is full, deletes it in place. After any other failure, the next startup
   * removes it.
   */
  async put(directory: string, name: string): Promise<void> {
    const target = join(this.#folder, name);
    try {
      await rename(directory, target).catch(() => {
        mkdirSync(this.#folder, { recursive: true });
        return rename(directory, target);
      });
    } catch (error: unknown) {
      if (isDiskFull(error)) {
        await rm(directory, { recursive: true, force: true }).catch((err: unknown) => {
          this.#log.warn(
            { err },
            'failed to delete the files of removed containers; retrying at the next start',
          );
        });
      }
      return;
    }
    this.#waiting.push(target);
    if (!this.#isPausing) {
      this.#empty();
    }
  }

  /**
   * Deletes the pending directories immediately, because the user may need the disk space. Later ones wait for the next
   * batch.
   */
  #empty(): void {
    this.#isPausing = true;
    setTimeout(() => {
      this.#isPausing = false;
      if (this.#waiting.length > 0) {
        this.#empty();
      }
    }, PAUSE_MS).unref();
    const environment = { PATH: process.env['PATH'] ?? '/usr/bin:/bin' };
    while (this.#waiting.length > 0) {
      const args = ['-rf', '--', ...this.#waiting.splice(0, BATCH_MAX)];
      try {
        reapLater(startProgram({ command: 'rm', args, environment, descriptors: new Map() }));
      } catch (err: unknown) {
        this.#log.warn(
          { err },
          'failed to delete the files of removed containers; retrying at the next start',
        );
      }
    }
  }
}
