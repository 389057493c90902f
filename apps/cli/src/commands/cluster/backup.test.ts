import { expect, test } from 'vitest';

import { describeSchedule, toSchedule } from './backup-schedule.ts';
import { describeHistory } from './backup.ts';

test('parses a nightly schedule to a directory, with the default retention', () => {
  expect(toSchedule({ at: '03:30', timeZone: 'Europe/Paris', directory: '/mnt/backups' })).toEqual({
    destination: { type: 'folder', path: '/mnt/backups' },
    frequency: { type: 'daily', at: '03:30', timeZone: 'Europe/Paris' },
    retention: { last: 3, daily: 7, weekly: 4, monthly: 6 },
  });
});

test('parses a six-hour interval to an S3 bucket', () => {
  const flags = { interval: '6h', s3: 'https://s3.example.com/', bucket: 'skep', accessKey: 'AK' };
  expect(toSchedule({ ...flags, pathStyle: true, prefix: 'a/', keepLast: '5' })).toEqual({
    destination: {
      type: 's3',
      endpoint: 'https://s3.example.com',
      region: 'us-east-1',
      bucket: 'skep',
      prefix: 'a/',
      accessKeyId: 'AK',
      secretAccessKey: '',
      isPathStyle: true,
    },
    frequency: { type: 'interval', intervalMs: 21_600_000 },
    retention: { last: 5 },
  });
});

test('includes all volumes or the named ones', () => {
  const flags = { interval: '6h', directory: '/mnt/b' };
  expect(toSchedule({ ...flags, volumes: true }).volumes).toBe('all');
  expect(toSchedule({ ...flags, volumes: 'data,uploads' }).volumes).toEqual(['data', 'uploads']);
  expect(toSchedule(flags)).not.toHaveProperty('volumes');
  expect(toSchedule({ ...flags, volumes: false, images: false, allowLocal: true })).toMatchObject({
    volumes: 'none',
    images: false,
    destination: { allowLocal: true },
  });
});

test.each([
  ['7d', 604_800_000],
  ['0', null],
])('parses the drill interval %s', (drillInterval, expected) => {
  expect(toSchedule({ interval: '6h', directory: '/b', drillInterval }).drillIntervalMs).toBe(expected);
});

test.each([
  [{ directory: '/a' }, /--interval 6h or --at/],
  [{ directory: '/a', interval: '6h', at: '03:30' }, /--interval 6h or --at/],
  [{ interval: '6h' }, /--directory .* or --s3/],
  [{ interval: '6h', directory: '/a', s3: 'https://a' }, /--directory .* or --s3/],
  [{ interval: '6h', s3: 'https://a', bucket: 'b' }, /--access-key/],
  [{ interval: '6h', s3: 'https://a', bucket: 'b', accessKey: 'k', s3Ca: '/no/such/file' }, /--s3-ca: /],
])('rejects %j', (options, expected) => {
  expect(() => toSchedule(options)).toThrow(expected);
});

test('describes a schedule', () => {
  const at = Date.parse('2026-12-01T03:30:00Z');
  const view = {
    ...toSchedule({ interval: '6h', directory: '/mnt/b', keepDaily: '7' }),
    volumes: 'all' as const,
    drillIntervalMs: undefined,
    setAtMs: 0,
    nextAtMs: at,
  };
  expect(describeSchedule({ ...view, destination: { type: 'folder', path: '/mnt/b' } }, at - 60_000)).toBe(
    'Destination: /mnt/b on the leader\nSchedule:    every 6h\nVolumes:     all\nImages:      none\nRetention:   7 daily\n' +
      'Next backup: 2026-12-01T03:30:00.000Z (in 1m)',
  );
});

test('describes the history in a backup', () => {
  const sinceMs = Date.parse('2026-01-02T03:04:05Z');
  expect(describeHistory({ records: 7, sinceMs })).toBe('7 records, since 2026-01-02T03:04:05.000Z');
  expect(describeHistory({ records: 7, sinceMs, isTruncated: true })).toMatch(
    /; older records were omitted$/,
  );
  expect(describeHistory({ records: 0 })).toBe('0 records');
  expect(describeHistory({ records: 0, error: 'it is down' })).toBe('not saved: it is down');
});
