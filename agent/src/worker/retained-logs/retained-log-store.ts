import { mkdir, readFile, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { isErrno } from '@skep/io/fs';
import { tryParseJson } from '@skep/kernel';
import { RetainedTask } from '@skep/wire';

const METADATA_FILE = 'task.json';

const Metadata = RetainedTask.omit({ sizeBytes: true });
export type TaskMetadata = Omit<RetainedTask, 'sizeBytes'>;

/**
 * Stores retained logs in one directory per task. The metadata file is written before the logs arrive and deleted before
 * they go. After a crash, a directory without valid metadata is therefore incomplete, and {@link load} deletes it.
 */
export class RetainedLogStore {
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  /** The directory that the engine reads the task's logs from. */
  directoryOf(taskId: string): string {
    return join(this.#root, taskId);
  }

  async load(): Promise<RetainedTask[]> {
    const tasks: RetainedTask[] = [];
    for (const taskId of await readdir(this.#root).catch(ifMissing([]))) {
      const text = await readFile(join(this.directoryOf(taskId), METADATA_FILE), 'utf8').catch(ifMissing(''));
      const metadata = Metadata.safeParse(tryParseJson(text));
      if (metadata.success && metadata.data.taskId === taskId) {
        tasks.push({ ...metadata.data, sizeBytes: await this.#sizeOf(taskId) });
      } else {
        await rm(this.directoryOf(taskId), { recursive: true, force: true });
      }
    }
    return tasks;
  }

  /** Creates the task's directory, and calls `moveLogs` to fill it. Repeating an interrupted call completes it. */
  async add(
    metadata: TaskMetadata,
    moveLogs: (directory: string) => Promise<unknown>,
  ): Promise<RetainedTask> {
    const directory = this.directoryOf(metadata.taskId);
    await mkdir(directory, { recursive: true, mode: 0o700 });
    // An existing file is from the interrupted call. Rewriting it would put the logs that have arrived at risk.
    await writeFile(join(directory, METADATA_FILE), JSON.stringify(metadata), {
      mode: 0o600,
      flag: 'wx',
      // After a power failure, an empty file would cause the deletion of the logs.
      flush: true,
    }).catch((error: unknown) => {
      if (!isErrno(error, 'EEXIST')) {
        throw error;
      }
    });
    await moveLogs(directory);
    return { ...metadata, sizeBytes: await this.#sizeOf(metadata.taskId) };
  }

  async remove(taskId: string): Promise<void> {
    await rm(join(this.directoryOf(taskId), METADATA_FILE), { force: true });
    await rm(this.directoryOf(taskId), { recursive: true, force: true });
  }

  async clear(): Promise<void> {
    await rm(this.#root, { recursive: true, force: true });
  }

  async #sizeOf(taskId: string): Promise<number> {
    const directory = this.directoryOf(taskId);
    const names = (await readdir(directory)).filter((name) => name !== METADATA_FILE);
    const files = await Promise.all(names.map((name) => stat(join(directory, name))));
    return files.reduce((bytes, { size }) => bytes + size, 0);
  }
}

function ifMissing<T>(fallback: T): (error: unknown) => T {
  return (error) => {
    if (isErrno(error, 'ENOENT') || isErrno(error, 'ENOTDIR')) {
      return fallback;
    }
    throw error;
  };
}
