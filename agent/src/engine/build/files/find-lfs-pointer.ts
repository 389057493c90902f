import { readFileSync } from 'node:fs';

import { rawPath } from '@skep/io/raw-path';
import { LFS_POINTER_BYTES_MAX, isLfsPointer } from '@skep/kernel';

import type { SelectedFiles } from './file-job.ts';
import { selectFiles } from './select-files.ts';

/** Returns the path of the first selected file that is a Git LFS pointer. Yields after each file. */
export function* findLfsPointer(files: SelectedFiles): Generator<undefined, string | null> {
  for (const match of selectFiles(files)) {
    for (const { path, stats } of match.stats.isDirectory() ? match.children : [match]) {
      if (stats.isFile() && stats.size < LFS_POINTER_BYTES_MAX && isLfsPointer(readFileSync(rawPath(path)))) {
        return path;
      }
      yield;
    }
  }
  return null;
}
