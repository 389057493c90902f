import { expect, test } from 'vitest';

import type { BackupPlan, BackupRecord } from '@skep/model';

import { inListOrder, withPassphraseMark } from './backup-views.ts';

test.each([
  ['that the leader has not checked since the change', { rev: 1, passphraseId: 'old' }, 'new', true],
  ['of 0.3.0 after a change', { rev: 1 }, 'new', true],
  ['that failed the check', { rev: 1, passphraseId: 'new', hasOtherPassphrase: true }, 'new', true],
  ['that the current passphrase opens', { rev: 1, passphraseId: 'new' }, 'new', undefined],
  ['of 0.3.0 without a change', { rev: 1 }, undefined, undefined],
  ['that failed and stored nothing', { passphraseId: 'old' }, 'new', undefined],
])('decides whether a backup %s needs an earlier passphrase', (_name, record, passphraseId, isMarked) => {
  const plan = passphraseId === undefined ? {} : { passphraseId };
  expect(withPassphraseMark(record as BackupRecord, plan).hasOtherPassphrase).toBe(isMarked);
});

test('marks no backup without a schedule', () => {
  const record = { rev: 1, passphraseId: 'old' } as BackupRecord;
  expect(withPassphraseMark(record, undefined).hasOtherPassphrase).toBeUndefined();
});

test('lists the primary copy of a backup first, whatever the order of the records', () => {
  const plan = { place: { type: 'folder', path: '/mnt/z' } } as BackupPlan;
  const listed = [
    { place: '/mnt/b', endedAtMs: 20 },
    { place: '/mnt/z', endedAtMs: 10 },
    { place: '/mnt/a', endedAtMs: 10 },
    { place: '/mnt/b', endedAtMs: 10 },
  ] as BackupRecord[];
  expect(inListOrder(listed.toReversed(), plan, 30)).toEqual(listed);
});
