import { statSync } from 'node:fs';
import { isAbsolute, resolve } from 'node:path';

import { SwarmError } from '@skep/kernel';

import type { SharedDirectory } from './record.ts';

/** Guest directories that a mount must not hide. */
const SYSTEM_DIRECTORIES =
  /^\/((bin|boot|etc|lib\w*|sbin|tmp|usr|var|var\/(lib|log|run|tmp))?$|(dev|proc|run|sys)(\/|$))/;
const READ_ONLY = /:ro$/;

/**
 * Parses `--share`: directories with an optional `:ro` suffix, or `none`.
 * @throws SwarmError `invalid_argument` that names the directory and the reason.
 */
export function sharedDirectories(
  flags: readonly string[] | undefined,
  home: string,
): readonly SharedDirectory[] {
  if (flags?.length === 1 && flags[0] === 'none') {
    return [];
  }
  return (flags ?? [home]).map((flag) => {
    const path = resolve(flag.replace(READ_ONLY, ''));
    const throwInvalid = (reason: string): never => {
      throw new SwarmError('invalid_argument', `--share ${flag}: ${reason}`);
    };
    if (!isAbsolute(path) || path.includes('\n')) {
      return throwInvalid('invalid path');
    }
    if (SYSTEM_DIRECTORIES.test(path)) {
      return throwInvalid(
        `${path} is a system directory in the machine; share a directory in your home directory instead`,
      );
    }
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) {
      return throwInvalid('directory not found');
    }
    return { path, isReadOnly: READ_ONLY.test(flag) };
  });
}
