import { expect, test } from 'vitest';

import { mountContaining, parseMountTable } from './mount-table.ts';
import { undeclaredStorageProblem, unmountedPathProblem } from './plugin-storage.ts';

const TABLE = parseMountTable(`1 0 8:1 / / rw - ext4 /dev/sda1 rw
2 1 8:2 / /var rw shared:2 - xfs /dev/sda2 rw
3 2 0:50 / /var/rclone/data rw,nosuid - fuse.rclone s3: rw
4 2 8:16 / /var/ebs/data rw - ext4 /dev/sdb rw
5 1 0:51 / /mnt/my\\040share rw - nfs4 nas:/ rw
`);

test.each([
  ['/var/rclone/data', 'local', undefined, 'usable'],
  ['/mnt/my share/data', 'local', undefined, 'usable'],
  ['/var/ebs/data/files', 'global', undefined, 'usable'],
  ['/var/ebs/data', 'local', undefined, 'undeclared'],
  ['/var/ebs/data', 'local', 'node', 'usable'],
  ['/var/rclone/data2', 'global', undefined, 'unmounted'],
  ['/var/lvm/data', 'local', 'node', 'unmounted'],
  ['/srv/data', 'local', 'shared', 'unmounted'],
  ['/srv/data', 'local', 'directory', 'usable'],
] as const)('%s of a %s plugin with the storage label %s is %s', (path, scope, label, expected) => {
  const labels = label === undefined ? {} : { 'skep.plugin.storage': label };
  const volume = { name: 'data', labels, options: {}, plugin: { driver: 'p', scope } };
  const mount = mountContaining(path, TABLE) ?? expect.unreachable();
  const unmounted = unmountedPathProblem(volume, { path, mount }) && 'unmounted';
  const undeclared = undeclaredStorageProblem(volume, mount) && 'undeclared';
  expect(unmounted ?? undeclared ?? 'usable').toBe(expected);
});
