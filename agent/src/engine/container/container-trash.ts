import { mkdirSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';

import type { Logger } from 'pino';

import { isDiskFull } from '@skep/oci';

import { reapLater, startProgram } from '../../process/posix-spawn.ts';

/** Containers often go many at a time. */
const PAUSE_MS = 100;
/** One program takes so many names. */
const BATCH_MAX = 500;

/**
 * Removes directories in the background, many with one program: file by file it would take several milliseconds of this
 * process for each container. What is left when the process ends goes with `folder` at the next open.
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

  /** Takes a directory away at once; its files go later. One that cannot be moved is removed at the next open, or in place if the disk is full. */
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

  /** At once, for the room on the disk may be what the container was removed for; then what comes meanwhile. */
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
