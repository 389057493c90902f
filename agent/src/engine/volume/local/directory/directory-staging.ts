// A commit renames files, so a data directory is staged on its own file system. A symbolic link among the files of the
// transfer points to the staging directory. The link is created first and removed last, so a crash leaks nothing.
import { randomBytes } from 'node:crypto';
import {
  chmod,
  chown,
  lstat,
  mkdir,
  readdir,
  readlink,
  rename,
  rm,
  rmdir,
  symlink,
  utimes,
} from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

import { syncDirectory } from '@skep/io/fs';
import { SwarmError } from '@skep/kernel';

import type { LocalPath } from '../../disk/host-paths.ts';
import { nullIfAbsent } from '../../disk/path-facts.ts';
import { STAGING_PREFIX, isStagingName } from '../../disk/staging-name.ts';
import { readXattrs, writeXattrs } from '../../disk/syscalls.ts';
import { STAGING_LINK, completeSwap, revertSwap, type Swap } from '../volume-layout.ts';

const exists = async (path: string): Promise<boolean> => (await lstat(path).catch(nullIfAbsent)) !== null;

/** Returns the staging directory, unless it is gone or another user has replaced it. */
async function findStaging(transferDirectory: string): Promise<string | undefined> {
  const path = await readlink(join(transferDirectory, STAGING_LINK)).catch(nullIfAbsent);
  if (path === null || !isStagingName(basename(path))) {
    return undefined;
  }
  const stats = await lstat(path).catch(nullIfAbsent);
  return stats?.isDirectory() === true && stats.uid === process.geteuid?.() ? path : undefined;
}

/** Creates the staging directory beside the target. A mount point or subvolume cannot be renamed, and gets it inside. */
export async function createStaging(
  transferDirectory: string,
  { real, existing, mounts }: LocalPath,
): Promise<void> {
  const canRename =
    real === existing &&
    !mounts.some(({ point }) => point === real) &&
    (await lstat(real)).dev === (await lstat(dirname(real))).dev;
  await createStagingIn(transferDirectory, canRename ? dirname(real) : existing);
}

/** Returns the staging directory of a transfer. If it has none, one is created in `parent`. */
export async function createStagingIn(transferDirectory: string, parent: string): Promise<string> {
  const found = await findStaging(transferDirectory);
  if (found !== undefined) {
    return found;
  }
  const path = join(parent, `${STAGING_PREFIX}${randomBytes(8).toString('hex')}`);
  const link = join(transferDirectory, STAGING_LINK);
  await rm(link, { force: true });
  await symlink(path, link);
  await syncDirectory(transferDirectory);
  await mkdir(path, { mode: 0o700 });
  return path;
}

export async function removeStaging(transferDirectory: string): Promise<void> {
  const path = await findStaging(transferDirectory);
  if (path !== undefined) {
    await rm(path, { recursive: true, force: true });
  }
}

/** @throws SwarmError `failed_precondition` without the staging directory, which alone shows how far the swap has come. */
export async function directorySwap(transferDirectory: string, live: string, swapId: string): Promise<Swap> {
  const staging = await findStaging(transferDirectory);
  if (staging === undefined) {
    throw new SwarmError(
      'failed_precondition',
      `the staged copy of directory ${live} is gone; mount its disk, or remove the copy with "swarm volume rm"`,
    );
  }
  return { staged: join(staging, 'data'), live, replaced: join(staging, `replaced-${swapId}`) };
}

const isStagedInside = ({ staged, live }: Swap): boolean => dirname(dirname(staged)) === live;
/** Collects the old entries. It becomes `replaced` when it has all of them. */
const partialOf = ({ replaced }: Swap): string => `${replaced}.partial`;

/** Performs the remaining steps of a swap. It can be repeated after a crash at any point. */
export async function completeDirectorySwap(swap: Swap): Promise<void> {
  const { staged, live, replaced } = swap;
  if (!isStagedInside(swap)) {
    await completeSwap(swap);
  } else if (await exists(staged)) {
    const { uid, gid, mode, atime, mtime } = await lstat(staged);
    if (!(await exists(replaced))) {
      await mkdir(partialOf(swap), { recursive: true });
      await moveEntries(
        live,
        partialOf(swap),
        (await exists(join(staged, 'lost+found'))) ? '' : 'lost+found',
      );
      await rename(partialOf(swap), replaced);
      await syncDirectory(dirname(replaced));
    }
    await moveEntries(staged, live);
    await chown(live, uid, gid);
    copyXattrs(staged, live);
    await chmod(live, mode);
    await utimes(live, atime, mtime);
    await syncDirectory(live);
    await rmdir(staged);
    await syncDirectory(dirname(staged));
  }
}

/** Reverts a swap that failed. Returns false if staged files may already be live. */
export async function revertDirectorySwap(swap: Swap): Promise<boolean> {
  if (!isStagedInside(swap)) {
    return revertSwap(swap);
  }
  if (await exists(partialOf(swap))) {
    await moveEntries(partialOf(swap), swap.live);
  }
  return !(await exists(swap.replaced));
}

/** File names are bytes, and need not be valid UTF-8. */
async function moveEntries(from: string, to: string, kept = ''): Promise<void> {
  for (const name of await readdir(from, 'buffer')) {
    const below = (directory: string): Buffer => Buffer.concat([Buffer.from(`${directory}/`), name]);
    if (name.toString() !== kept && !isStagingName(name.toString())) {
      await rename(below(from), below(to));
    }
  }
  await syncDirectory(to);
  await syncDirectory(from);
}

function copyXattrs(from: string, to: string): void {
  const raw = (path: string): string => Buffer.from(path).toString('latin1');
  writeXattrs(raw(to), readXattrs(raw(from)));
}
