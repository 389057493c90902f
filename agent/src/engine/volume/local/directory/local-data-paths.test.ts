import { expect, test } from 'vitest';

import { isLocalData } from './local-data-paths.ts';

test.each([
  ['/srv/pg', 'directory', 'ext4', true],
  ['/srv/app.db', 'file', 'xfs', true],
  ['/etc/letsencrypt', 'directory', 'btrfs', true],
  ['/srv/app.socket', 'other', 'ext4', false],
  ['/srv/cache', 'directory', 'tmpfs', false],
  ['/mnt/cgroup/app', 'directory', 'cgroup2', false],
  ['/mnt/san/app', 'directory', 'gfs2', false],
  ['/', 'directory', 'ext4', false],
  ['/var/log', 'directory', 'ext4', false],
  ['/etc/timezone', 'file', 'ext4', false],
  ['/usr/share/zoneinfo/UTC', 'file', 'ext4', false],
  ['/var/lib/skep/volumes', 'directory', 'ext4', false],
] as const)('%s (%s on %s) is local data: %s', (real, kind, type, expected) => {
  expect(isLocalData({ real, kind }, { type, flags: ['rw'] }, '/var/lib/skep')).toBe(expected);
  expect(isLocalData({ real, kind }, { type, flags: ['ro'] }, '/var/lib/skep')).toBe(false);
});
