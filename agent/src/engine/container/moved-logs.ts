import { mkdir, readdir, rename, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

import type { LogOptions, LogRecord } from '../api/container-api.ts';
import { isAlive, type ContainerEntry } from '../state/container-record.ts';
import type { ContainerLifecycle } from './lifecycle/container-lifecycle.ts';
import { readLogs } from './logs/log-reader.ts';
import { conflict } from './process/control.ts';

/** The name of the newest file in a directory of moved logs. Rotated files keep their suffix. */
const MOVED_LOG_NAME = 'container.log';

/** Moves the complete log of a stopped container, as {@link moveLogFiles} does. */
export function moveContainerLogs(
  lifecycle: ContainerLifecycle,
  entry: ContainerEntry,
  directory: string,
): Promise<number> {
  return lifecycle.exclusive(entry, async () => {
    const { id, state } = entry.record;
    if (isAlive(state.status)) {
      throw conflict(`container ${id} is running`);
    }
    await lifecycle.logs.sync(id);
    return moveLogFiles(lifecycle.logs.pathOf(entry.record), directory);
  });
}

/**
 * Moves the log at `logPath` and its rotated files into `directory`, which must be on the same filesystem. Repeating an
 * interrupted call completes it.
 * @returns the size of the files that this call moved.
 */
export async function moveLogFiles(logPath: string, directory: string): Promise<number> {
  const [source, prefix] = [dirname(logPath), basename(logPath)];
  const names = (await readdir(source)).filter((name) => name.startsWith(prefix));
  await mkdir(directory, { recursive: true, mode: 0o700 });
  let bytes = 0;
  for (const name of names) {
    const target = join(directory, `${MOVED_LOG_NAME}${name.slice(prefix.length)}`);
    await rename(join(source, name), target);
    bytes += (await stat(target)).size;
  }
  return bytes;
}

/** Returns the size of the log at `logPath` with its rotated files. A file that disappears meanwhile counts as empty. */
export async function logFileBytes(logPath: string): Promise<number> {
  const [directory, prefix] = [dirname(logPath), basename(logPath)];
  const names = (await readdir(directory).catch(() => [])).filter((name) => name.startsWith(prefix));
  const files = await Promise.all(names.map((name) => stat(join(directory, name)).catch(() => undefined)));
  return files.reduce((sum, file) => sum + (file?.size ?? 0), 0);
}

export function movedLogPath(directory: string): string {
  return join(directory, MOVED_LOG_NAME);
}

/** Reads the logs that {@link moveLogFiles} has moved into `directory`. */
export function readMovedLogs(
  directory: string,
  options: LogOptions,
  closesLinesAtExit: boolean,
): AsyncGenerator<LogRecord> {
  return readLogs(
    {
      path: movedLogPath(directory),
      closesLinesAtExit,
      isLive: () => false,
      onEnd: () => () => undefined,
    },
    { ...options, follow: false },
  );
}
