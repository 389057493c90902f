import { expect, test } from 'vitest';

import { parseMountTable } from '../plugin/mount-table.ts';
import { isRemote } from './host-paths.ts';

test.each([
  ['ext4 /dev/sda1', false],
  ['fuseblk /dev/sdb1', false],
  ['fuse.mergerfs disk1:disk2', false],
  ['fuse.shfs shfs', false],
  ['fuse.gocryptfs /srv/cipher', false],
  ['fuse /srv/files', false],
  ['nfs4 nas:/', true],
  ['9p /share', true],
  ['autofs /etc/auto.misc', true],
  ['fuse.sshfs nas:/files', true],
  ['fuse.rclone s3:media', true],
  ['fuse.smbfs //nas/files', true],
  ['fuse.ceph-fuse /dev/fuse', true],
  ['fuse mountpoint-s3', true],
])('a mount of %s is remote: %s', (fileSystem, expected) => {
  expect(parseMountTable(`2 1 0:50 / /mnt rw - ${fileSystem} rw`).map(isRemote)).toEqual([expected]);
});
