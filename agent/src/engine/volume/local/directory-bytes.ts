import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';

/** Returns the total size of the regular files below a directory. Files that vanish meanwhile count as zero. */
export async function directoryBytes(directory: string): Promise<number> {
  let total = 0;
  const pending = [directory];
  for (let path = pending.pop(); path !== undefined; path = pending.pop()) {
    const entries = await readdir(path, { withFileTypes: true }).catch(() => []);
    for (const entry of entries) {
      const child = join(path, entry.name);
      if (entry.isDirectory()) {
        pending.push(child);
      } else if (entry.isFile()) {
        total += await lstat(child).then(
          (stats) => stats.size,
          () => 0,
        );
      }
    }
  }
  return total;
}
