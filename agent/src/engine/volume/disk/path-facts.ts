import { opendirSync, statSync, type BigIntStats } from 'node:fs';
import { opendir, stat } from 'node:fs/promises';

import { errnoOf } from '@skep/io/fs';

import { isStagingName } from './staging-name.ts';

/** Identifies a file or directory across reboots. */
export interface PathIdentity {
  readonly inode: string;
  readonly birthNs: string;
  readonly isNetwork: boolean;
  readonly isDirectory: boolean;
}

export interface PathFacts {
  readonly identity: PathIdentity;
  readonly hasData: boolean;
}

/** Equal on all nodes that see the same files. */
export function directoryCopyId({ inode, birthNs, isNetwork }: PathIdentity, nodeId: string): string {
  // Without a birth time, equal inode numbers on two local disks would look like the same directory.
  return `${inode}-${birthNs === '0' && !isNetwork ? nodeId : birthNs}`;
}

export const isAbsent = (error: unknown): boolean => ['ENOENT', 'ENOTDIR'].includes(errnoOf(error));

/** Returns null for the error of a path that does not exist, and throws any other. */
export function nullIfAbsent(error: unknown): null {
  if (isAbsent(error)) {
    return null;
  }
  throw error;
}

/** A new file system already has `lost+found`. */
const isData = (name: string): boolean => name !== 'lost+found' && !isStagingName(name);

const identityOf = (stats: BigIntStats): PathIdentity => ({
  inode: String(stats.ino),
  birthNs: String(stats.birthtimeNs),
  isNetwork: false,
  isDirectory: stats.isDirectory(),
});

/** Inspects a path on a local file system. */
export async function readFacts(path: string): Promise<PathFacts> {
  const stats = await stat(path, { bigint: true });
  const identity = identityOf(stats);
  if (!stats.isDirectory()) {
    return { identity, hasData: !stats.isFile() || stats.size > 0n };
  }
  for await (const { name } of await opendir(path, { bufferSize: 4 })) {
    if (isData(name)) {
      return { identity, hasData: true };
    }
  }
  return { identity, hasData: false };
}

/** Inspects a directory below the data root, which the engine always reads directly. Returns null if it is absent. */
export function readVolumeFacts(path: string): PathFacts | null {
  try {
    const directory = opendirSync(path, { bufferSize: 4 });
    try {
      let entry = directory.readSync();
      while (entry !== null && !isData(entry.name)) {
        entry = directory.readSync();
      }
      return { identity: identityOf(statSync(path, { bigint: true })), hasData: entry !== null };
    } finally {
      directory.closeSync();
    }
  } catch (error) {
    return nullIfAbsent(error);
  }
}
