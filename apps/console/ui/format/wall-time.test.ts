import { expect, test } from 'vitest';

import { dayParts, fromWallTime, wallTime } from './wall-time.ts';

const NOW_MS = Date.UTC(2026, 6, 1, 0, 30, 15);
// Use a zone other than UTC, so that local time differs.
process.env['TZ'] = 'Asia/Kathmandu';

test('round-trips a time through a field in UTC and in local time', () => {
  expect(wallTime(NOW_MS, true)).toBe('2026-07-01T00:30:15.000');
  for (const isUtc of [true, false]) {
    expect(fromWallTime(wallTime(NOW_MS, isUtc).slice(0, 19), isUtc)).toBe(NOW_MS);
  }
  // Time fields omit zero seconds.
  expect(fromWallTime('2026-07-01T00:30', true)).toBe(NOW_MS - 15_000);
  expect(fromWallTime('', true)).toBeNaN();
});

test('includes the day for another day, and the year for another year', () => {
  const day = { month: 'short', day: 'numeric' };
  expect(dayParts(NOW_MS - 20 * 60_000, NOW_MS, true)).toEqual({});
  // Less than an hour ago, but on the previous day.
  expect(dayParts(NOW_MS - 40 * 60_000, NOW_MS, true)).toEqual(day);
  expect(dayParts(NOW_MS + 86_400_000, NOW_MS, true)).toEqual(day);
  expect(dayParts(NOW_MS - 365 * 86_400_000, NOW_MS, true)).toEqual({ ...day, year: 'numeric' });
  expect(dayParts(NOW_MS, NOW_MS, false)).toEqual({});
});
