import { createHash } from 'node:crypto';
import { closeSync, openSync, readSync } from 'node:fs';

import { rawPath, readLink } from '@skep/io/raw-path';
import { getXattr, setXattr } from '@skep/io/syscalls';
import { readXattrs } from '@skep/oci/confined';

import type { SelectedFiles } from './file-job.ts';
import { selectFiles, type FileEntry } from './select-files.ts';

/** No archive or step can set a `trusted` attribute, and the files of a context are replaced but never modified. */
const DIGEST_XATTR = 'trusted.skep.digest';
const LARGE_BYTES = 64 * 1024;

const buffer = Buffer.allocUnsafe(256 * 1024);

/** Hashes names, content and metadata. Times are left out, so a fresh checkout hits the cache. Yields after each file. */
export function* digestFiles(files: SelectedFiles): Generator<undefined, string> {
  const hash = createHash('sha256');
  for (const match of selectFiles(files)) {
    hash.update(`\n${describe(match)}`);
    for (const entry of match.children) {
      hash.update(describe(entry));
      yield;
    }
  }
  return hash.digest('hex');
}

function describe({ path, name, stats }: FileEntry): string {
  const content = stats.isFile()
    ? fileDigest(path, stats.size)
    : stats.isSymbolicLink()
      ? readLink(path)
      : stats.rdev;
  return JSON.stringify([name, stats.mode, stats.uid, stats.gid, content, [...readXattrs(path)]]);
}

function fileDigest(path: string, sizeBytes: number): string {
  const stored = sizeBytes < LARGE_BYTES ? undefined : getXattr(path, DIGEST_XATTR)?.toString();
  const digest = stored ?? contentDigest(path);
  if (sizeBytes >= LARGE_BYTES && stored === undefined) {
    try {
      setXattr(path, DIGEST_XATTR, Buffer.from(digest));
    } catch {
      // Stages and images are mounted read-only.
    }
  }
  return digest;
}

function contentDigest(path: string): string {
  const hash = createHash('sha256');
  const fd = openSync(rawPath(path), 'r');
  try {
    for (let count = readSync(fd, buffer); count > 0; count = readSync(fd, buffer)) {
      hash.update(buffer.subarray(0, count));
    }
  } finally {
    closeSync(fd);
  }
  return hash.digest('hex');
}
