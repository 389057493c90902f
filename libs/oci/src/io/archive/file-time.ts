import { lutimesSync } from 'node:fs';

import { rawPath } from '@skep/io/raw-path';

/** Converts a time for `utimes`. Node.js replaces a negative number with the current time. */
export function toFileTime(ms: number): number | Date {
  return ms < 0 ? new Date(ms) : ms / 1000;
}

/** Sets the access and modification times, without following a final symbolic link. */
export function setFileTime(path: string, ms: number): void {
  lutimesSync(rawPath(path), toFileTime(ms), toFileTime(ms));
}
