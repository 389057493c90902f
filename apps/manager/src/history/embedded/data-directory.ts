// Replaces the contents of a data directory atomically. The directory itself cannot be renamed, because its parent may
// be writable by root only. The new contents are therefore staged in a subdirectory, and PG_VERSION is the commit record.
// That file always exists once there is data.
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { readTextIfPresent, syncDirectory } from '@skep/io/fs';

import type { DirectoryState } from './next-step.ts';
import { stopPostmaster } from './postmaster.ts';

const VERSION_FILE = 'PG_VERSION';
const STAGING_PREFIX = 'skep-staging-';
/** The directories of template1 and template0. */
const TEMPLATES = ['1', '4'];

export function readDirectoryState(path: string): DirectoryState {
  const base = join(path, 'base');
  return {
    path,
    version: readTextIfPresent(join(path, VERSION_FILE))?.trim(),
    hasDatabase: existsSync(base) && readdirSync(base).some((name) => !TEMPLATES.includes(name)),
    staged: readdirSync(path).filter((name) => name.startsWith(STAGING_PREFIX)),
  };
}

/**
 * Lets `fill` create a durable data directory at a new path, and commits it as the next contents of `dataDir`. After the
 * commit, no server starts on `dataDir` until {@link switchToStaged} has finished.
 */
export async function stage(dataDir: string, fill: (path: string) => Promise<void>): Promise<void> {
  // The name is unique, because the initdb of a killed manager may still write to its own directory.
  const name = STAGING_PREFIX + randomBytes(4).toString('hex');
  const record = join(dataDir, name, 'commit');
  try {
    await fill(join(dataDir, name));
    await writeFile(record, `${name}\n`, { flush: true });
    await syncDirectory(dataDir);
  } catch (error: unknown) {
    await discardStaged(dataDir, name);
    throw error;
  }
  await rename(record, join(dataDir, VERSION_FILE));
}

/** Moves committed contents into place and deletes the old ones. It can be repeated after a crash at any point. */
export async function switchToStaged(dataDir: string, name: string): Promise<void> {
  const staging = join(dataDir, name);
  // The commit must be durable before the first deletion.
  await syncDirectory(dataDir);
  for (const entry of readdirSync(staging).filter((each) => each !== VERSION_FILE)) {
    await rm(join(dataDir, entry), { recursive: true, force: true });
    await rename(join(staging, entry), join(dataDir, entry));
  }
  await syncDirectory(staging);
  await syncDirectory(dataDir);
  await rename(join(staging, VERSION_FILE), join(dataDir, VERSION_FILE));
  await syncDirectory(dataDir);
}

export async function discardStaged(dataDir: string, name: string): Promise<void> {
  await stopPostmaster(join(dataDir, name));
  await rm(join(dataDir, name), { recursive: true, force: true, maxRetries: 3 });
}
