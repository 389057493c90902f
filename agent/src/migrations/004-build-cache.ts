import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rename } from 'node:fs/promises';
import { join } from 'node:path';

import { syncDirectory } from '@skep/io/fs';

const CURRENT_ENTRIES: ReadonlySet<string> = new Set(['work', 'mounts', 'steps.json']);

/**
 * Discards the step cache of 0.1.0 and 0.2.0, and keeps the cache mounts. Deletion can take minutes, so the files move to
 * `work`, which the engine empties in the background.
 */
export async function migrateBuildCache(dataRoot: string): Promise<void> {
  const builds = join(dataRoot, 'engine', 'builds');
  const names = existsSync(builds)
    ? (await readdir(builds)).filter((name) => !CURRENT_ENTRIES.has(name))
    : [];
  if (names.length === 0) {
    return;
  }
  await mkdir(join(builds, 'work'), { recursive: true, mode: 0o700 });
  const discarded = await mkdtemp(join(builds, 'work', 'discarded-'));
  for (const name of names) {
    await rename(join(builds, name), join(discarded, name));
  }
  await syncDirectory(builds);
}
