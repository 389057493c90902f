import { describe, expect, test } from 'vitest';

import { lastTick, nextTick, ticksFrom } from './cron.ts';
import { scheduleLabelProblem, scheduleSettingsOf } from './schedule-settings.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

function ticks(cron: string, timeZone: string, from: string, count: number): string[] {
  const timing = { cron, timeZone };
  return ticksFrom(timing, nextTick(timing, Date.parse(from)), count).map((atMs) =>
    new Date(atMs).toISOString().slice(5, 16),
  );
}

describe('daylight saving time', () => {
  test('a time in the skipped hour runs once, when the clock changes', () => {
    expect(ticks('30 2 * * *', 'Europe/Paris', '2026-03-28T00:00Z', 3)).toEqual([
      '03-28T01:30',
      '03-29T01:00',
      '03-30T00:30',
    ]);
    expect(ticks('0,30 2,3 * * *', 'Europe/Paris', '2026-03-29T00:00Z', 3)).toEqual([
      '03-29T01:00',
      '03-29T01:30',
      '03-30T00:00',
    ]);
  });

  test('a time in the repeated hour runs once, at its first occurrence', () => {
    expect(ticks('30 2 * * *', 'Europe/Paris', '2026-10-24T12:00Z', 2)).toEqual([
      '10-25T00:30',
      '10-26T01:30',
    ]);
    expect(ticks('30 1 * * *', 'America/New_York', '2026-11-01T06:10Z', 1)).toEqual(['11-02T06:30']);
  });

  test('a list of times runs once in the repeated hour, and is not lost in the skipped hour', () => {
    expect(ticks('0,30 2 * * *', 'Europe/Paris', '2026-10-24T12:00Z', 3)).toEqual([
      '10-25T00:00',
      '10-25T00:30',
      '10-26T01:00',
    ]);
    expect(ticks('0,30 2 * * *', 'Europe/Paris', '2026-03-28T12:00Z', 2)).toEqual([
      '03-29T01:00',
      '03-30T00:00',
    ]);
  });

  // Lord Howe changes by 30 minutes, and Santiago at midnight.
  const CHANGES = [
    ['Europe/Paris', '2026-03-29T01:00Z'],
    ['Europe/Paris', '2026-10-25T01:00Z'],
    ['America/New_York', '2026-03-08T07:00Z'],
    ['America/New_York', '2026-11-01T06:00Z'],
    ['Australia/Lord_Howe', '2026-04-04T15:00Z'],
    ['Australia/Lord_Howe', '2026-10-03T15:30Z'],
    ['America/Santiago', '2026-04-05T03:00Z'],
    ['America/Santiago', '2026-09-06T04:00Z'],
  ];

  test.each(CHANGES)('agrees with a scan of the wall clock in %s around %s', (timeZone = '', change = '') => {
    const calendar = new Intl.DateTimeFormat('sv', { timeZone, dateStyle: 'short', timeStyle: 'medium' });
    const instants = Array.from(
      { length: 49 * 4 },
      (_, index) => Date.parse(change) - 4 * HOUR_MS + index * 15 * MINUTE_MS,
    );
    const wall = instants.map((atMs) => Date.parse(`${calendar.format(atMs)}Z`));
    expect((wall[16] ?? 0) - (wall[15] ?? 0), 'the offset changes').not.toBe(15 * MINUTE_MS);
    const check = (cron: string, expected: readonly number[]): void => {
      // Backwards, so that no result comes from the cache.
      for (const fromMs of instants.slice(0, 32).toReversed()) {
        const from = `${cron} after ${new Date(fromMs).toISOString()}`;
        expect(nextTick({ cron, timeZone }, fromMs), from).toBe(expected.find((atMs) => atMs > fromMs));
      }
    };
    check('*/15 * * * *', instants);
    check(
      '30 * * * *',
      instants.filter((_, index) => (wall[index] ?? 0) % HOUR_MS === 30 * MINUTE_MS),
    );
    for (const [hour = 0, minute = 0] of [
      [23, 30],
      [0, 0],
      [0, 30],
      [1, 45],
      [2, 0],
      [2, 15],
      [3, 0],
    ]) {
      // A daily time is due when the wall clock first reaches or passes it.
      const day = (index: number): number =>
        Math.floor(((wall[index] ?? 0) - hour * HOUR_MS - minute * MINUTE_MS) / (24 * HOUR_MS));
      const isDue = (index: number): boolean =>
        index > 0 && wall.slice(0, index).every((_, earlier) => day(earlier) < day(index));
      check(
        `${String(minute)} ${String(hour)} * * *`,
        instants.filter((_, index) => isDue(index)),
      );
    }
  });
});

test.each([
  ['* * * * * *', '2036-05-01T10:20:30.900Z', '2036-05-01T10:20:30.000Z'],
  ['0 3 * * *', '2026-01-09T03:00:00.000Z', '2026-01-09T03:00:00.000Z'],
  ['0 3 * * *', '2026-01-09T02:59:59.999Z', '2026-01-08T03:00:00.000Z'],
  ['0 3 * * *', '2026-01-01T20:00:00.000Z', '2026-01-01T03:00:00.000Z'],
])('the last tick of "%s" until %s is %s', (cron, until, expected) => {
  expect(lastTick({ cron, timeZone: 'UTC' }, Date.parse('2026-01-01T03:00Z'), Date.parse(until))).toBe(
    Date.parse(expected),
  );
});

test.each([
  '@daily',
  '0 0 29 2 *',
  '0 9 * * MON-FRI',
  '0 0 L * *',
  '*/10 * * * * *',
  '0 1-9/2 * * *',
  'manual',
])('accepts "%s"', (cron) => {
  expect(scheduleLabelProblem({ 'skep.schedule': cron, 'skep.scheduler': 'another tool' })).toBeUndefined();
});

test.each([
  ['', '', 'is not a cron expression'],
  ['', '* * * *', 'use five fields'],
  ['', '61 * * * *', 'minute: 61'],
  ['', '@every', 'needs an interval'],
  ['', '@every 0s', 'needs an interval'],
  ['', '@every 1500ms', 'needs an interval'],
  ['', '@every 31d', 'needs an interval'],
  ['', 'CRON_TZ=Mars/Olympus @daily', 'unknown time zone'],
  ['', 'CRON_TZ=UTC', 'is not a cron expression'],
  ['', '@reboot', 'is not a cron expression'],
  ['', '@sometimes', 'is not a cron expression'],
  ['', '2030-01-01T00:00:00', 'is not a cron expression'],
  ['', '0 0 0 1 1 * 2030', 'is not a cron expression'],
  ['', '0 0 30 2 *', 'never matches'],
  ['.timezone', 'Mars/Olympus', 'use a time zone'],
  ['.timezone', '+02:00', 'use a time zone'],
  ['.concurrency', 'queue', 'use "allow", "forbid" or "replace"'],
  ['.deadline', '1s', 'from 5s to 30d'],
  ['.timeout', 'long', 'use a duration'],
  ['.timeZone', 'UTC', 'did you mean skep.schedule.timezone?'],
])('rejects skep.schedule%s=%s', (suffix, value, message) => {
  expect(
    scheduleLabelProblem({ 'skep.schedule': '@daily', [`skep.schedule${suffix}`]: value })?.message,
  ).toContain(message);
});

test.each([
  ['5/15 * * * *', ['01-01T00:05', '01-01T00:20']],
  ['@every 1h30m', ['01-01T01:30', '01-01T03:00']],
  ['CRON_TZ=Asia/Tokyo 0 12 * * *', ['01-01T03:00', '01-02T03:00']],
  ['TZ=Asia/Tokyo @daily', ['01-01T15:00', '01-02T15:00']],
])('the extended expression "%s" ticks at %j', (text, expected) => {
  const labels = { 'skep.schedule': text };
  const { cron, timeZone } = scheduleSettingsOf(labels);
  expect(scheduleLabelProblem(labels)).toBeUndefined();
  expect(ticks(cron, timeZone, '2026-01-01T00:00Z', 2)).toEqual(expected);
});
