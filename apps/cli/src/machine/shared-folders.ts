import { statSync } from 'node:fs';
import { isAbsolute, resolve } from 'node:path';

import { SwarmError } from '@skep/kernel';

import type { SharedFolder } from './record.ts';

/** Guest directories that a mount must not hide. */
const ITS_OWN =
  /^\/((bin|boot|etc|lib\w*|sbin|tmp|usr|var|var\/(lib|log|run|tmp))?$|(dev|proc|run|sys)(\/|$))/;
const READ_ONLY = /:ro$/;

/**
 * Parses `--share`: directories with an optional `:ro` suffix, or `none`.
 * @throws SwarmError `invalid_argument` that names the directory and the reason.
 */
export function sharedFolders(given: readonly string[] | undefined, home: string): readonly SharedFolder[] {
  if (given?.length === 1 && given[0] === 'none') {
    return [];
  }
  return (given ?? [home]).map((word) => {
    const path = resolve(word.replace(READ_ONLY, ''));
    const refuse = (why: string): never => {
      throw new SwarmError('invalid_argument', `--share ${word}: ${why}`);
    };
    if (!isAbsolute(path) || path.includes('\n')) {
      return refuse('invalid path');
    }
    if (ITS_OWN.test(path)) {
      return refuse(
        `${path} is a system directory in the machine; share a directory in your home directory instead`,
      );
    }
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) {
      return refuse('directory not found');
    }
    return { path, isReadOnly: READ_ONLY.test(word) };
  });
}
