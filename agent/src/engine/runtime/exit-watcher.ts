import { readFileSync, readdirSync, rmSync, statSync, watch, type FSWatcher } from 'node:fs';
import { join } from 'node:path';

import { isErrno } from '@skep/io/fs';
import { pollTimers } from '@skep/io/timers';
import { every } from '@skep/kernel';

const SWEEP_INTERVAL_MS = 2000;

/** The content and time of conmon's exit file. */
export interface ExitFile {
  readonly exitCode: number;
  readonly finishedAtMs: number;
}

/**
 * Watches the directory in which conmon writes one file per exited container. The listener may be called more than once
 * per file. A periodic sweep covers missed inotify events.
 */
export class ExitWatcher {
  readonly #directory: string;
  readonly #listener: (containerId: string) => void;
  #watcher: FSWatcher | undefined;
  #stopSweeps: (() => void) | undefined;

  constructor(directory: string, listener: (containerId: string) => void) {
    this.#directory = directory;
    this.#listener = listener;
  }

  start(): void {
    this.#watcher = watch(this.#directory, (_event, name) => {
      if (name !== null && /^[0-9a-f]{64}$/.test(name)) {
        this.#listener(name);
      }
    });
    this.#stopSweeps = every(pollTimers, SWEEP_INTERVAL_MS, () => this.#sweep());
  }

  stop(): void {
    this.#watcher?.close();
    this.#stopSweeps?.();
  }

  /**
   * Returns a container's exit, or undefined if it has not exited. The directory is in memory, so the read is
   * synchronous.
   */
  read(containerId: string): ExitFile | undefined {
    const path = join(this.#directory, containerId);
    try {
      const exitCode = Number.parseInt(readFileSync(path, 'utf8').trim(), 10);
      return Number.isNaN(exitCode)
        ? undefined
        : { exitCode, finishedAtMs: Math.round(statSync(path).mtimeMs) };
    } catch (error: unknown) {
      if (isErrno(error, 'ENOENT')) {
        return undefined;
      }
      throw error;
    }
  }

  /** Deletes an exit file, before a restart or on removal. */
  forget(containerId: string): void {
    rmSync(join(this.#directory, containerId), { force: true });
  }

  #sweep(): void {
    let names: string[] = [];
    try {
      names = readdirSync(this.#directory);
    } catch {
      // After an error, such as a lack of file descriptors, the next sweep tries again.
    }
    for (const name of names) {
      if (/^[0-9a-f]{64}$/.test(name)) {
        this.#listener(name);
      }
    }
  }
}
