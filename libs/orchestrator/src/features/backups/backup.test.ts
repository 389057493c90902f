import { expect, test } from 'vitest';

import { TestStore } from '../../testing/test-store.ts';
import { recordBackup, removeBackupPlan, setBackupPlan, updateBackupRecords } from './backup.ts';

const DESTINATION = '/mnt/backups';
const plan = {
  place: { type: 'folder', path: DESTINATION },
  timing: { type: 'interval', everyMs: 3_600_000 },
  keep: { last: 3 },
} as const;
const passphrase = 'a long passphrase';
const common = { place: DESTINATION, nodeId: 'n1' };

test('stores a single schedule, which keeps its passphrase until a new one is set', () => {
  const store = new TestStore();
  expect(store.errorOf((tx) => setBackupPlan(tx, plan, store))).toMatch(/passphrase/);
  store.run((tx) => setBackupPlan(tx, { ...plan, passphrase }, store));
  store.run((tx) => setBackupPlan(tx, { ...plan, keep: { daily: 7 } }, store));
  expect(store.view.list('backupPlan')).toMatchObject([{ keep: { daily: 7 }, passphrase }]);
  store.run(removeBackupPlan);
  expect(store.view.list('backupPlan')).toEqual([]);
  expect(store.errorOf(removeBackupPlan)).toMatch(/^not_found/);
});

test('keeps the last failure and a failure count until a new backup succeeds', () => {
  const store = new TestStore();
  const good = (name: string, endedAtMs: number) =>
    store.run((tx) => recordBackup(tx, { ...common, name, endedAtMs, rev: 7 }, store));
  const failed = (name: string, endedAtMs: number) =>
    store.run((tx) => recordBackup(tx, { ...common, name, endedAtMs, error: 'no room' }, store));
  const listed = () =>
    store.view
      .list('backup')
      .map(({ name, failures }) => [name, failures])
      .sort();
  good('a', 1);
  failed('b', 2);
  failed('b', 3);
  failed('c', 4);
  expect(listed()).toEqual([
    ['a', undefined],
    ['c', 3],
  ]);
  good('c', 6);
  expect(listed()).toEqual([
    ['a', undefined],
    ['c', undefined],
  ]);
  store.run((tx) => {
    updateBackupRecords(tx, { place: DESTINATION, forget: ['c'], put: [] }, store);
  });
  expect(listed()).toEqual([['a', undefined]]);
});
