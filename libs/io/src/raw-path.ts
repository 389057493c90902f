import { readdirSync, readlinkSync } from 'node:fs';

import { decodeFileName, encodeFileName } from '@skep/kernel';

export type RawPath = string | Buffer;

/** Converts a path for a system call, preserving names that are not valid UTF-8. */
export function rawPath(path: string): RawPath {
  return path.isWellFormed() ? path : Buffer.from(encodeFileName(path));
}

/** Returns the sorted names in a directory. */
export function readNames(directory: string): string[] {
  return readdirSync(rawPath(directory), 'buffer').map(decodeFileName).sort();
}

export function readLink(path: string): string {
  return decodeFileName(readlinkSync(rawPath(path), 'buffer'));
}
