import { closeSync, fsyncSync, mkdirSync, openSync, renameSync, rmSync, writeSync } from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';

import { syncDirectory } from '@skep/io/fs';

/** Fsyncs a directory, so that file creations, renames and removals in it survive a crash. */
export function syncDirectorySync(path: string): void {
  const fd = openSync(path, 'r');
  try {
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}

/** Durably creates a directory and its parents, with mode 0700. */
export function ensureDirectory(path: string): void {
  if (mkdirSync(path, { recursive: true, mode: 0o700 }) !== undefined) {
    syncDirectorySync(dirname(path));
  }
}

/** Writes a file atomically and durably: temporary file, fsync, rename, directory fsync. */
export function writeFileDurably(path: string, chunks: Iterable<Uint8Array>): void {
  const tempPath = `${path}.tmp`;
  const fd = openSync(tempPath, 'w', 0o600);
  try {
    for (const chunk of chunks) {
      writeFully(fd, chunk);
    }
    fsyncSync(fd);
  } catch (error) {
    closeSync(fd);
    rmSync(tempPath, { force: true });
    throw error;
  }
  closeSync(fd);
  renameSync(tempPath, path);
  syncDirectorySync(dirname(path));
}

function writeFully(fd: number, bytes: Uint8Array): void {
  let done = 0;
  while (done < bytes.length) {
    done += writeSync(fd, bytes, done, bytes.length - done);
  }
}

/** Like {@link writeFileDurably}, but asynchronous. */
export async function streamFileDurably(path: string, chunks: Iterable<Uint8Array>): Promise<void> {
  const tempPath = `${path}.tmp`;
  const file = await open(tempPath, 'w', 0o600);
  try {
    for (const chunk of chunks) {
      await file.writeFile(chunk);
    }
    await file.sync();
  } catch (error) {
    await file.close();
    await rm(tempPath, { force: true });
    throw error;
  }
  await file.close();
  await rename(tempPath, path);
  await syncDirectory(dirname(path));
}
