import { createHash, randomBytes } from 'node:crypto';
import { createReadStream, lstatSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { open, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

/** Replaces a file atomically and durably: temporary file, fsync, rename. */
export async function writeFileAtomically(
  path: string,
  content: string | Uint8Array | AsyncIterable<Uint8Array>,
  mode = 0o600,
): Promise<void> {
  const temporary = `${path}.${randomBytes(4).toString('hex')}.tmp`;
  try {
    const file = await open(temporary, 'wx', mode);
    try {
      await writeFile(file, content);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(temporary, path);
  } catch (error: unknown) {
    await rm(temporary, { force: true });
    throw error;
  }
  await syncDirectory(dirname(path));
}

/** Makes the creation or rename of a directory's entries durable. */
export function syncDirectory(path: string): Promise<void> {
  return syncFile(path);
}

/** Makes the content of a file durable. */
export async function syncFile(path: string): Promise<void> {
  const file = await open(path, 'r');
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}

export function readTextIfPresent(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (isErrno(error, 'ENOENT')) {
      return undefined;
    }
    throw error;
  }
}

/** Returns the SHA-256 of a file's content in hexadecimal. */
export async function sha256OfFile(path: string): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) {
    hash.update(chunk);
  }
  return hash.digest('hex');
}

/** Returns the code of a system error, such as `ENOENT`, or an empty string if `error` has no code. */
export function errnoOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}

export function isErrno(error: unknown, code: string): boolean {
  return errnoOf(error) === code;
}

/** Whether a system error reports a full disk or an exceeded quota. */
export function isDiskFull(error: unknown): boolean {
  return isErrno(error, 'ENOSPC') || isErrno(error, 'EDQUOT');
}

const REMOVAL_PASSES_MAX = 1000;

/**
 * Removes a path and everything below it, if it exists. If another process deletes an entry meanwhile, `rmSync` returns
 * without an error and leaves the rest. The asynchronous `rm` does not have this fault.
 */
export function removeTreeSync(path: string | Buffer): void {
  for (let pass = 0; pass < REMOVAL_PASSES_MAX; pass += 1) {
    rmSync(path, { recursive: true, force: true });
    if (lstatSync(path, { throwIfNoEntry: false }) === undefined) {
      return;
    }
  }
  throw new Error(`cannot remove ${path.toString()}: another process keeps changing it`);
}

/** Renames a path that is about to be deleted. On a full disk the rename can fail, and the path is deleted in place. */
export function moveAside(path: string, aside: string): void {
  try {
    renameSync(path, aside);
  } catch (error) {
    if (!isDiskFull(error)) {
      throw error;
    }
    removeTreeSync(path);
  }
}
