import { createHash } from 'node:crypto';
import { existsSync, lstatSync } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import { syncDirectory } from '@skep/io/fs';
import { isDataDirectory } from '@skep/model';

/** Identifies one volume of one move or restore. */
export interface TransferredVolume {
  readonly transferId: string;
  readonly volume: string;
}

/** The temporary files of a transferred volume. */
export interface StagingPaths {
  readonly directory: string;
  /** On the target: the staged copy. */
  readonly data: string;
  /** On the target: exists while the staged copy is complete and on disk. */
  readonly complete: string;
  /** On the target: the catalog of the staged copy, and the key of its checksums. */
  readonly catalog: string;
  readonly key: string;
  /** On the target of an import: the boot in which the staged copy was last written. */
  readonly bootId: string;
  /** On the source: the catalog of what the target has. */
  readonly baseCatalog: string;
  /** Has a link to the plain files that a member of a volume set has replaced. */
  readonly displaced: string;
}

/** Transfers are stored beside the volumes, so a commit is a rename. No volume name starts with a dot. */
export const transfersDirectory = (root: string): string => join(root, '.transfers');

/** In the directory of a transferred volume: a symbolic link to a staging directory on another file system. */
export const STAGING_LINK = 'staging';

export function stagingPaths(root: string, { transferId, volume }: TransferredVolume): StagingPaths {
  const isPath = isDataDirectory(volume);
  const name = isPath ? `_${createHash('sha256').update(volume).digest('hex')}` : volume;
  const directory = join(transfersDirectory(root), transferId, name);
  const hasLink = isPath || lstatSync(join(directory, STAGING_LINK), { throwIfNoEntry: false }) !== undefined;
  return {
    directory,
    data: join(directory, hasLink ? STAGING_LINK : '', 'data'),
    complete: join(directory, 'complete'),
    catalog: join(directory, 'catalog'),
    key: join(directory, 'key'),
    bootId: join(directory, 'boot-id'),
    baseCatalog: join(directory, 'base-catalog'),
    displaced: join(dirname(directory), `.${createHash('sha256').update(volume).digest('hex')}`),
  };
}

export const isStaged = ({ data, complete }: StagingPaths): boolean =>
  existsSync(complete) && existsSync(data);

/** The three directories of a commit: `staged` becomes `live`, and `live` becomes `replaced`. */
export interface Swap {
  readonly staged: string;
  readonly live: string;
  readonly replaced: string;
}

/** Performs the remaining steps of a swap. It can be repeated after a crash at any point. */
export async function completeSwap({ staged, live, replaced }: Swap): Promise<void> {
  const parent = dirname(live);
  if (existsSync(staged)) {
    await mkdir(parent, { recursive: true, mode: 0o755 });
    if (existsSync(live)) {
      await rename(live, replaced);
    }
    await rename(staged, live);
    await syncDirectory(dirname(staged));
  }
  await syncDirectory(parent);
  await syncDirectory(dirname(parent));
}

/** Reverts a swap that failed. Returns false if the staged copy is already live. */
export async function revertSwap({ staged, live, replaced }: Swap): Promise<boolean> {
  if (!existsSync(staged)) {
    return false;
  }
  if (existsSync(replaced)) {
    await rename(replaced, live);
    await syncDirectory(dirname(live));
  }
  return true;
}
