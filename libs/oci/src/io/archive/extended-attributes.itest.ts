import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { getXattr, listXattrs } from '@skep/io/syscalls';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { buildTar, type ImageFile } from '../../testing/image-builder.ts';
import type { UnpackResult } from './archive-job.ts';
import { ArchivePool } from './archive-pool.ts';

/*
 * A layer must unpack even if the host rejects some extended attributes, but file capabilities must never be lost
 * silently. Uses the host's disk, and ramfs, which supports no attributes.
 */

/** cap_net_raw, permitted and effective, as `ping` has it. */
const CAPABILITY = Buffer.from('0100000200200000000000000000000000000000', 'hex');
/** An ACL that is equivalent to the file mode. */
const ACCESS_LIST = Buffer.from('0200000001000600ffffffff04000400ffffffff20000400ffffffff', 'hex');
const VALUES: Readonly<Record<string, Buffer>> = {
  'security.capability': CAPABILITY,
  'system.posix_acl_access': ACCESS_LIST,
};
const pool = new ArchivePool(1);
let root: string;
let ramfs: string;

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'skep-xattrs-'));
  ramfs = join(root, 'bare');
  mkdirSync(ramfs);
  execFileSync('mount', ['-t', 'ramfs', 'skep-test', ramfs]);
});

afterAll(async () => {
  await pool.close();
  execFileSync('umount', [ramfs]);
  await rm(root, { recursive: true, force: true });
});

function unpack(directory: string, files: readonly ImageFile[]): Promise<UnpackResult> {
  mkdirSync(directory);
  return pool.unpack(
    { kind: 'unpack', root: directory, directory: '', asLayer: true },
    { input: Readable.from([buildTar(files)]) },
  );
}

function withXattrs(file: ImageFile, ...names: readonly string[]): ImageFile {
  return { ...file, xattrs: new Map(names.map((name) => [name, VALUES[name] ?? Buffer.from('1')])) };
}

const ping: ImageFile = { path: 'ping', type: 'file', content: 'program' };
const link: ImageFile = { path: 'link', type: 'symlink', linkPath: 'ping' };
const directory: ImageFile = { path: 'directory', type: 'directory' };

test('skips foreign and inapplicable attributes, and keeps the others', async () => {
  const layer = join(root, 'layer');
  const result = await unpack(layer, [
    withXattrs(ping, 'com.apple.quarantine', 'user.kept', 'security.capability'),
    withXattrs(link, 'com.apple.provenance', 'user.lost'),
    withXattrs({ path: 'fifo', type: 'fifo' }, 'user.lost'),
    withXattrs(directory, 'com.apple.macl', 'user.kept'),
  ]);
  expect(result).toMatchObject({ entryCount: 4, lostXattrs: [] });
  expect(listXattrs(join(layer, 'ping')).toSorted()).toEqual(['security.capability', 'user.kept']);
  expect(getXattr(join(layer, 'ping'), 'security.capability')).toEqual(CAPABILITY);
  expect(listXattrs(join(layer, 'directory'))).toEqual(['user.kept']);
  expect(listXattrs(join(layer, 'link'))).toEqual([]);
});

test('reports the attributes that the file system does not support', async () => {
  const result = await unpack(join(ramfs, 'layer'), [
    withXattrs(ping, 'com.apple.quarantine', 'user.a', 'system.posix_acl_access'),
    withXattrs(directory, 'user.a', 'user.b'),
  ]);
  expect(result.lostXattrs).toEqual(['system.posix_acl_access', 'user.a', 'user.b']);
  expect(readFileSync(join(ramfs, 'layer/ping'), 'utf8')).toBe('program');
});

test('fails with a hint if file capabilities would be lost', async () => {
  await expect(
    unpack(join(ramfs, 'strict'), [withXattrs(ping, 'security.capability')]),
  ).rejects.toMatchObject({
    code: 'failed_precondition',
    message: expect.stringMatching(
      /^cannot set the file capabilities of "ping" .*; put the data root on a local disk/,
    ),
  });
});
