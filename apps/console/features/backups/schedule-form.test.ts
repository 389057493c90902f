import { expect, test } from 'vitest';

import { ENDPOINTS, type BackupScheduleView } from '@skep/contract';

import { bodyOf, formOf, firstMissingField } from './schedule-form.ts';

const folder: BackupScheduleView = {
  destination: { type: 'folder', path: '/mnt/backups' },
  frequency: { type: 'interval', intervalMs: 5_400_000 },
  retention: { last: 3 },
  setAtMs: 1,
  nextAtMs: 2,
};
const bucket: BackupScheduleView = {
  destination: {
    type: 's3',
    endpoint: 'https://s3.example.net',
    region: 'eu-west-1',
    bucket: 'backups',
    prefix: 'skep/',
    accessKeyId: 'id',
    isPathStyle: true,
  },
  frequency: { type: 'daily', at: '04:00', timeZone: 'Europe/Paris' },
  retention: { daily: 7, monthly: 12 },
  setAtMs: 1,
  nextAtMs: 2,
};

test('round-trips a schedule, with the secrets entered again', () => {
  const { destination, frequency, retention } = folder;
  expect(bodyOf(formOf(folder, 'UTC'))).toEqual({
    destination,
    frequency,
    retention,
    volumes: 'none',
    images: false,
  });
  const form = { ...formOf(bucket, 'UTC'), secretAccessKey: 'secret', passphrase: 'long enough' };
  expect(bodyOf(form)).toEqual({
    destination: { ...bucket.destination, secretAccessKey: 'secret' },
    frequency: bucket.frequency,
    retention: bucket.retention,
    volumes: 'none',
    images: false,
    passphrase: 'long enough',
  });
});

test('shows an interval in the largest unit that divides it', () => {
  const shown = (intervalMs: number) => {
    const { every, unit } = formOf({ ...folder, frequency: { type: 'interval', intervalMs } }, 'UTC');
    return `${every} ${unit}`;
  };
  expect([172_800_000, 21_600_000, 5_400_000].map(shown)).toEqual(['2 days', '6 hours', '90 minutes']);
});

test('the default form needs a destination and a passphrase, and then passes API validation', () => {
  const defaults = formOf(undefined, 'Europe/Paris');
  expect(defaults).toMatchObject({ volumes: 'all', images: true, allowLocal: false });
  expect(firstMissingField(defaults, false)).toBe('path');
  const withPath = { ...defaults, path: '/mnt/backups' };
  expect(firstMissingField(withPath, false)).toBe('passphrase');
  expect(firstMissingField(withPath, true)).toBeUndefined();
  expect(firstMissingField({ ...withPath, type: 's3', endpoint: 'https://a', bucket: 'abc' }, true)).toBe(
    'key',
  );
  expect(firstMissingField({ ...withPath, frequencyType: 'interval', every: '0' }, true)).toBe('every');
  expect(
    firstMissingField({ ...withPath, keep: { last: '', daily: '', weekly: '', monthly: ' ' } }, true),
  ).toBe('keep');
  const body = bodyOf({ ...withPath, passphrase: 'correct horse battery' });
  expect(ENDPOINTS.putBackupSchedule.body.parse(body)).toEqual(body);
});

test.each<[BackupScheduleView['volumes']]>([['all'], [['shop_pgdata', '/srv/my shop/data', 'uploads']]])(
  'saving keeps images and the volumes %j',
  (volumes) => {
    expect(bodyOf(formOf({ ...folder, volumes, images: true }, 'UTC'))).toMatchObject({
      volumes,
      images: true,
    });
  },
);

test('a new schedule keeps the latest backups, as in the CLI', () => {
  expect(bodyOf(formOf(undefined, 'UTC')).retention).toEqual({ last: 3, daily: 7, weekly: 4, monthly: 6 });
});

test('sends the drill interval only if it changed', () => {
  const saved = { ...folder, drillIntervalMs: 600_000 };
  const sent = (drillIntervalMs: number) =>
    bodyOf({ ...formOf(saved, 'UTC'), drillIntervalMs }, saved).drillIntervalMs;
  expect([600_000, 900_000, 0].map(sent)).toEqual([undefined, 900_000, null]);
});
