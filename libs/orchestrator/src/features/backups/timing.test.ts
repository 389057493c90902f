import { describe, expect, test } from 'vitest';

import type { BackupTiming } from '@skep/model';

import { dueBackup, newestBackupsFirst, nextBackupTime } from './timing.ts';

const HOUR = 3_600_000;
const at = (text: string): number => Date.parse(text);
const daily = (time: string, timeZone: string): BackupTiming => ({ type: 'daily', at: time, timeZone });
const hourly: BackupTiming = { type: 'interval', everyMs: HOUR };

test('the first backup is due immediately, and the next after the interval', () => {
  const plan = { timing: hourly, createdAtMs: 1000 };
  expect(dueBackup(plan, [], 1000)).toBe(1000);
  const first = { dueAtMs: 1000, rev: 5, endedAtMs: 3000 };
  expect(dueBackup(plan, [first], 1000 + HOUR - 1)).toBeUndefined();
  expect(dueBackup(plan, [first], 1000 + HOUR)).toBe(1000 + HOUR);
  expect(nextBackupTime(plan, 1000)).toBe(1000 + HOUR);
});

test('a new leader repeats no backup and catches up on missed ones once', () => {
  const plan = { timing: hourly, createdAtMs: 0 };
  const first = { dueAtMs: 0, rev: 5, endedAtMs: 10 };
  const lateMs = 5 * HOUR + 17;
  expect(dueBackup(plan, [first], lateMs)).toBe(5 * HOUR);
  const catchUp = { dueAtMs: 5 * HOUR, rev: 9, endedAtMs: lateMs };
  expect(dueBackup(plan, [first, catchUp], lateMs + 1)).toBeUndefined();
  // The clock of the next leader is slightly behind.
  const onTime = { ...catchUp, endedAtMs: catchUp.dueAtMs };
  expect(dueBackup(plan, [first, onTime], onTime.dueAtMs - 30_000)).toBeUndefined();
  // A manual backup does not count for the schedule.
  expect(dueBackup(plan, [first, { rev: 9, endedAtMs: lateMs }], lateMs)).toBe(5 * HOUR);
});

test('retries a failed backup after ten minutes', () => {
  const plan = { timing: hourly, createdAtMs: 0 };
  const failed = { dueAtMs: 0, endedAtMs: 60_000 };
  expect(dueBackup(plan, [failed], 600_000)).toBeUndefined();
  expect(dueBackup(plan, [failed], 660_000)).toBe(0);
});

test.each([
  ['UTC', '2026-06-10T03:30:00Z'],
  ['Europe/Paris', '2026-06-10T01:30:00Z'],
  ['America/St_Johns', '2026-06-10T06:00:00Z'],
  ['Pacific/Kiritimati', '2026-06-09T13:30:00Z'],
])('schedules 03:30 local time in %s', (timeZone, expected) => {
  const plan = { timing: daily('03:30', timeZone), createdAtMs: 0 };
  expect(new Date(nextBackupTime(plan, at(expected) - 1)).toISOString()).toBe(
    new Date(expected).toISOString(),
  );
  expect(dueBackup(plan, [], at(expected))).toBe(at(expected));
});

test.each(['02:30', '00:00', '23:59'])('%s is due once a day across daylight saving changes', (time) => {
  const plan = { timing: daily(time, 'Europe/Paris'), createdAtMs: at('2026-01-01T12:00:00Z') };
  let nowMs = plan.createdAtMs;
  const gaps: number[] = [];
  for (let day = 0; day < 365; day += 1) {
    const next = nextBackupTime(plan, nowMs);
    gaps.push((next - nowMs) / HOUR);
    expect(dueBackup(plan, [], next)).toBe(next);
    nowMs = next;
  }
  // The skipped 02:30 is due at 03:00.
  expect(new Set(gaps.slice(1))).toEqual(new Set([time === '02:30' ? 23.5 : 23, 24, 25]));
  expect(gaps.slice(1).reduce((sum, gap) => sum + gap)).toBe(364 * 24);
});

describe('after a clock that was ahead is corrected', () => {
  const everyMs = 3_600_000;
  const nowMs = 1000.5 * everyMs;
  const aheadMs = 3000 * everyMs;
  const future = { dueAtMs: aheadMs, endedAtMs: aheadMs, rev: 1 };
  const current = { dueAtMs: 1000 * everyMs, endedAtMs: nowMs, rev: 2 };

  test.each([0, aheadMs])('a schedule that was created at %d continues', (createdAtMs) => {
    const plan = { timing: { type: 'interval', everyMs }, createdAtMs } as const;
    expect(dueBackup(plan, [future], nowMs)).toBe(current.dueAtMs);
    expect(dueBackup(plan, [future, current], nowMs)).toBeUndefined();
    expect(nextBackupTime(plan, nowMs)).toBe(1001 * everyMs);
  });

  test('a later result is the newest', () => {
    expect(newestBackupsFirst([future, current], nowMs)).toEqual([current, future]);
  });
});
