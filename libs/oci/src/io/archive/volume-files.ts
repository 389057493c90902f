import { randomBytes } from 'node:crypto';
import {
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  lstatSync,
  openSync,
  opendirSync,
  readSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
  type Stats,
} from 'node:fs';
import { posix } from 'node:path';
import type { Readable } from 'node:stream';

import { errnoOf } from '@skep/io/fs';
import { SwarmError } from '@skep/kernel';

import type { FileMetadata, DirectoryListing } from './archive-job.ts';
import { describeDiskError } from './no-space.ts';

const READ_BYTES = 256 * 1024;
const NEW_FILE_MODE = 0o644;
/** Linux's NAME_MAX. */
const NAME_BYTES_MAX = 255;

/*
 * These functions run in a chrooted thread, so neither `..` nor a symbolic link can escape. All calls must be
 * synchronous, because libuv's threads are not confined.
 */

/** Lists a directory. @throws SwarmError `not_found`, or `invalid_argument` if it is not a directory. */
export function listDirectory(path: string, entriesMax: number): DirectoryListing {
  const directoryPath = absolute(path);
  assertDirectory(mustStat(directoryPath, path), directoryPath);
  const names: string[] = [];
  const directory = opendirSync(directoryPath);
  let isTruncated = false;
  try {
    for (let entry = directory.readSync(); entry !== null; entry = directory.readSync()) {
      if (names.length === entriesMax) {
        isTruncated = true;
        break;
      }
      names.push(entry.name);
    }
  } finally {
    directory.closeSync();
  }
  const entries = names.sort().flatMap((name) => {
    const target = posix.join(directoryPath, name);
    const stats = lstatSync(target, { throwIfNoEntry: false });
    return stats === undefined ? [] : [{ name, ...describeFile(target, stats) }];
  });
  return { entries, isTruncated };
}

export function describeFile(path: string, stats: Stats): FileMetadata {
  const { mode, uid, gid, size: sizeBytes, mtimeMs: modifiedAtMs } = stats;
  const linkTarget = stats.isSymbolicLink() ? readlinkSync(path) : '';
  return { mode, uid, gid, sizeBytes, modifiedAtMs, linkTarget };
}

/** Reads a regular file in chunks. @throws SwarmError `not_found`, or `invalid_argument` for another file type. */
export function* readContent(path: string): Generator<Uint8Array> {
  const target = absolute(path);
  assertFile(mustStat(target, path), target);
  // O_NONBLOCK, because the file may have been replaced by a FIFO since the check.
  const fd = openSync(target, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    assertFile(fstatSync(fd), target);
    for (;;) {
      const buffer = Buffer.allocUnsafeSlow(READ_BYTES);
      const count = readSync(fd, buffer, 0, READ_BYTES, null);
      if (count === 0) {
        return;
      }
      yield buffer.subarray(0, count);
    }
  } finally {
    closeSync(fd);
  }
}

/**
 * Replaces a file atomically.
 * @throws SwarmError `not_found` if its directory is missing, `invalid_argument` if the path is not a regular file.
 */
export async function replaceFile(path: string, source: Readable): Promise<void> {
  const requested = absolute(path);
  const old = statIfExists(requested);
  if (old !== undefined) {
    assertFile(old, requested);
  }
  const target = old === undefined ? requested : realpathSync.native(requested);
  const directoryPath = posix.dirname(target);
  const parent = mustStat(directoryPath, directoryPath);
  assertDirectory(parent, directoryPath);
  if (Buffer.byteLength(posix.basename(target)) > NAME_BYTES_MAX) {
    throw new SwarmError('invalid_argument', `a file name can have at most ${String(NAME_BYTES_MAX)} bytes`);
  }
  const owner = old ?? parent;
  const temporary = posix.join(directoryPath, `.${randomBytes(8).toString('hex')}.part`);
  const fd = openSync(temporary, 'wx', 0o600);
  try {
    try {
      for await (const chunk of source as AsyncIterable<Buffer>) {
        writeFileSync(fd, chunk);
      }
      fchownSync(fd, owner.uid, owner.gid);
      fchmodSync(fd, old === undefined ? NEW_FILE_MODE : old.mode & 0o7777);
      fsyncSync(fd);
    } finally {
      closeSync(fd);
    }
    renameSync(temporary, target);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw describeDiskError(error, requested);
  }
}

function assertDirectory(stats: Stats, path: string): void {
  if (!stats.isDirectory()) {
    throw new SwarmError('invalid_argument', `${path} is not a directory`);
  }
}

function absolute(path: string): string {
  if (path.includes('\0')) {
    throw new SwarmError('invalid_argument', 'a path cannot contain NUL characters');
  }
  return posix.normalize(`/${path}`).replace(/(.)\/$/, '$1');
}

/** Returns undefined if the path does not exist or cannot be resolved. */
function statIfExists(target: string): Stats | undefined {
  try {
    return statSync(target, { throwIfNoEntry: false });
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'ELOOP', 'ENAMETOOLONG'].includes(errnoOf(error))) {
      return undefined;
    }
    throw error;
  }
}

function mustStat(target: string, path: string): Stats {
  const stats = statIfExists(target);
  if (stats === undefined) {
    throw new SwarmError('not_found', `${path === '' ? '/' : path} not found in this volume`);
  }
  return stats;
}

function assertFile(stats: Stats, target: string): void {
  if (!stats.isFile()) {
    throw new SwarmError(
      'invalid_argument',
      stats.isDirectory()
        ? `${target} is a directory`
        : `${target} is a device, pipe or socket, not a regular file`,
    );
  }
}
