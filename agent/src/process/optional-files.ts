import { existsSync, opendirSync, readdirSync, readFileSync } from 'node:fs';

import { isErrno } from '@skep/io/fs';

/** Returns an empty string if the file does not exist. */
export function readFileOrEmpty(path: string): string {
  return existsSync(path) ? readFileSync(path, 'utf8') : '';
}

/** Returns no names if the directory does not exist. */
export function readDirectoryOrEmpty(path: string): string[] {
  return existsSync(path) ? readdirSync(path) : [];
}

/** A directory that cannot be read counts as not empty, so that it is never overwritten or ignored. */
export function hasEntries(path: string): boolean {
  try {
    const directory = opendirSync(path, { bufferSize: 1 });
    try {
      return directory.readSync() !== null;
    } finally {
      directory.closeSync();
    }
  } catch (error) {
    return !isErrno(error, 'ENOENT');
  }
}
