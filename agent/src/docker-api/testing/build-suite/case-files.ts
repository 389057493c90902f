import { chmodSync, mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { zstdCompressSync } from 'node:zlib';

import { buildTar, type ImageFile } from '@skep/oci/testing';

const CONTEXT_MTIME_SECONDS = 1000;
/** cap_net_bind_service=ep */
const CAPABILITY = Buffer.from('0100000200040000000000000000000000000000', 'hex');

const ARCHIVES: Readonly<Record<string, readonly ImageFile[]>> = {
  plain: [
    { path: 'top/', type: 'directory', mode: 0o750, uid: 5, gid: 6 },
    {
      path: 'top/file',
      type: 'file',
      mode: 0o640,
      uid: 7,
      gid: 8,
      modifiedAtMs: 2_000_000,
      content: 'packed',
    },
  ],
  special: [
    { path: './setuid', type: 'file', mode: 0o4755, uid: 7, content: 's' },
    { path: './hard', type: 'link', mode: 0o4755, uid: 7, linkPath: './setuid' },
    { path: 'soft', type: 'symlink', uid: 7, linkPath: '/missing' },
    { path: 'fifo', type: 'fifo' },
    { path: 'null', type: 'character-device', deviceMajor: 1, deviceMinor: 3 },
    { path: `implied/${'long'.repeat(30)}`, type: 'file' },
  ],
  xattrs: [
    { path: 'capable', type: 'file', mode: 0o755, xattrs: new Map([['security.capability', CAPABILITY]]) },
  ],
};

/** Writes the archives that setup scripts find in `$ARCHIVES`. */
export function writeArchives(directory: string): void {
  mkdirSync(directory);
  for (const [name, files] of Object.entries(ARCHIVES)) {
    writeFileSync(join(directory, `${name}.tar`), buildTar(files));
    writeFileSync(join(directory, `${name}.tar.zst`), zstdCompressSync(buildTar(files)));
  }
}

/** Writes the files that every build context starts with. Each file contains its own path. */
export function writeContext(directory: string): void {
  for (const path of ['', 'dir', 'dir/sub']) {
    mkdirSync(join(directory, path), { recursive: true });
    chmodSync(join(directory, path), 0o755);
  }
  for (const name of ['a.txt', 'b.js', 'dir/c.txt', 'dir/sub/d.js']) {
    const path = join(directory, name);
    writeFileSync(path, name);
    chmodSync(path, 0o644);
    utimesSync(path, CONTEXT_MTIME_SECONDS, CONTEXT_MTIME_SECONDS);
  }
}
