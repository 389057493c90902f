import type { Stats } from 'node:fs';
import { lstat, opendir } from 'node:fs/promises';
import { join } from 'node:path';

import { nullIfAbsent } from './path-facts.ts';

export interface VolumeTimes {
  readonly createdAtMs: number;
  /** When the volume had received the files of the image, and its container started. */
  readonly filledAtMs: number;
}

/**
 * The files of the image keep their modification times, so they are older than the volume. A later copy can keep old
 * times too, but its files are born after the start.
 */
function isWritten(
  { mtimeMs, ctimeMs, birthtimeMs }: Stats,
  { createdAtMs, filledAtMs }: VolumeTimes,
): boolean {
  // An image from a host with a wrong clock has times that no write here can have set.
  const isModified = mtimeMs >= createdAtMs && mtimeMs <= ctimeMs;
  return isModified || (birthtimeMs > 0 ? birthtimeMs : ctimeMs) >= filledAtMs;
}

/** Whether a container has created or changed a file in a volume. Directories, sockets and pipes hold no data. */
export async function hasWrittenFiles(root: string, times: VolumeTimes): Promise<boolean> {
  const directories = [Buffer.from(root)];
  for (let directory = directories.pop(); directory !== undefined; directory = directories.pop()) {
    // Latin-1 preserves the bytes of a name that is not valid UTF-8.
    for await (const entry of (await opendir(directory, { encoding: 'latin1' }).catch(nullIfAbsent)) ?? []) {
      const path = Buffer.from(join(directory.toString('latin1'), entry.name), 'latin1');
      const stats = await lstat(path).catch(nullIfAbsent);
      if (stats?.isDirectory() === true) {
        directories.push(path);
      } else if (stats !== null && (stats.isFile() || stats.isSymbolicLink()) && isWritten(stats, times)) {
        return true;
      }
    }
  }
  return false;
}
