import { expect, test } from 'vitest';

import { volumeBackup } from './volume-backup.ts';

const volume = { name: 'data', node: 'worker-1', isAnonymous: false };
const schedule = {
  destination: { type: 'folder', path: '/mnt/backups' },
  frequency: { type: 'daily', at: '03:30', timeZone: 'UTC' },
  retention: { daily: 7 },
  volumes: 'all',
  setAtMs: 1,
  nextAtMs: 99,
} as never;
const backup = (endedAtMs: number, saved: object, overrides: object = { rev: 5 }) =>
  ({ endedAtMs, volumes: [{ node: 'worker-1', name: 'data', ...saved }], ...overrides }) as never;

test('reports the newest valid backup that contains the volume', () => {
  const backups = [backup(9, {}, { error: 'damaged' }), backup(8, { sizeBytes: 3 }), backup(7, {})];
  expect(volumeBackup(volume, schedule, backups)).toEqual({ kind: 'saved', atMs: 8, sizeBytes: 3 });
});

test('reports a failure in the newest backup even if an older one has the volume', () => {
  const backups = [backup(9, { error: 'the node is down' }), backup(8, {})];
  expect(volumeBackup(volume, schedule, backups)).toMatchObject({ kind: 'failed', atMs: 9 });
  // A node whose volumes could not be listed has an entry with an empty name.
  const unlisted = [backup(9, { name: '', error: 'the node is down' })];
  expect(volumeBackup(volume, schedule, unlisted)).toMatchObject({ kind: 'failed' });
});

test.each([
  ['no schedule', volume, null],
  ['next', volume, schedule],
  ['excluded', volume, { ...(schedule as object), volumes: ['other'] } as never],
  ['excluded', volume, { ...(schedule as object), volumes: undefined } as never],
  ['anonymous', { ...volume, isAnonymous: true }, schedule],
  ['elsewhere', { ...volume, mountedFrom: 'nfs :/share' }, schedule],
])('reports the status %s', (kind, target, backupSchedule) => {
  expect(volumeBackup(target, backupSchedule, []).kind).toBe(kind);
});
