import { mkdtempSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';

import type { EnginePaths } from '../../state/engine-paths.ts';
import type { Build } from './build.ts';

const PREFIX = 'build-';

/** A private directory in memory, for secrets and sockets. It is removed when the build ends. */
export function newRunDirectory({ context, workspace }: Build): string {
  const directory = mkdtempSync(join(context.paths.secrets, PREFIX));
  workspace.defer(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

/** Removes the directories that a crash left. */
export async function removeRunDirectories({ secrets }: EnginePaths): Promise<void> {
  for (const name of (await readdir(secrets)).filter((each) => each.startsWith(PREFIX))) {
    await rm(join(secrets, name), { recursive: true, force: true });
  }
}
