import { closeSync, lstatSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';

import { rawPath, readLink, readNames } from '@skep/io/raw-path';
import { SwarmError } from '@skep/kernel';
import { encodeTarHeader, tarEnd, tarPadding } from '@skep/oci/tar';

const READ_BYTES = 256 * 1024;

interface PackOptions {
  /** Otherwise root owns the entries. */
  readonly keepsOwners: boolean;
  readonly isWindows: boolean;
  readonly onSkipped: (path: string) => void;
}

/** Generates a tar archive in which `path` is called `name`. With an empty name, it has only the directory's contents. */
export function* packLocal(path: string, name: string, options: PackOptions): Generator<Uint8Array> {
  yield* packEntry(path, name, { ...options, links: new Map() });
  yield tarEnd();
}

function* packEntry(
  path: string,
  name: string,
  options: PackOptions & { readonly links: Map<string, string> },
): Generator<Uint8Array> {
  const stats = lstatSync(rawPath(path), { bigint: true });
  const owner = options.keepsOwners ? { uid: Number(stats.uid), gid: Number(stats.gid) } : { uid: 0, gid: 0 };
  const entry = {
    path: name,
    // Windows reports 0666, also for directories. Like `docker cp`, make everything executable and not world-writable.
    mode: options.isWindows ? (Number(stats.mode) & 0o755) | 0o111 : Number(stats.mode) & 0o7777,
    modifiedAtMs: Number(stats.mtimeMs),
    ...owner,
  };
  const inode = `${String(stats.dev)}:${String(stats.ino)}`;
  const linkPath = options.links.get(inode);
  if (stats.isDirectory()) {
    if (name !== '') {
      yield encodeTarHeader({ ...entry, type: 'directory' });
    }
    for (const child of readNames(path)) {
      yield* packEntry(join(path, child), name === '' ? child : `${name}/${child}`, options);
    }
  } else if (stats.isSymbolicLink()) {
    const target = options.isWindows ? readLink(path).replaceAll('\\', '/') : readLink(path);
    yield encodeTarHeader({ ...entry, type: 'symlink', linkPath: target });
  } else if (linkPath !== undefined) {
    yield encodeTarHeader({ ...entry, type: 'link', linkPath });
  } else if (stats.isFile()) {
    if (stats.nlink > 1) {
      options.links.set(inode, name);
    }
    const sizeBytes = Number(stats.size);
    yield encodeTarHeader({ ...entry, type: 'file', sizeBytes });
    yield* readContent(path, sizeBytes);
    yield tarPadding(sizeBytes);
  } else {
    options.onSkipped(path);
  }
}

function* readContent(path: string, sizeBytes: number): Generator<Uint8Array> {
  const fd = openSync(rawPath(path), 'r');
  try {
    for (let left = sizeBytes; left > 0;) {
      const buffer = Buffer.allocUnsafe(Math.min(left, READ_BYTES));
      const count = readSync(fd, buffer);
      if (count === 0) {
        throw new SwarmError('failed_precondition', `${path} shrank during the copy; try again`);
      }
      left -= count;
      yield buffer.subarray(0, count);
    }
  } finally {
    closeSync(fd);
  }
}
