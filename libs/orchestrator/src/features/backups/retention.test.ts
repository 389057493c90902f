import { describe, expect, test } from 'vitest';

import { utcInstant, utcTime } from './calendar.ts';
import { hookFailure, withCheckResult } from './health.ts';
import { backupName, backupTimeOf, isOwnBackup, newBackupName } from './names.ts';
import { lastCopiesIn, planRetention, type RetentionInput } from './retention.ts';
import type { StoredVolumeCopy } from './status.ts';

const ID = 'abc123';
const HOUR = 3_600_000;
const START = Date.parse('2026-01-01T00:00:00Z');

/** One backup every six hours. */
const nameOf = (index: number): string => backupName(ID, START + index * 6 * HOUR);
type RecordFields = Partial<RetentionInput['records'][number]>;

function input(
  count: number,
  overrides: Partial<RetentionInput>,
  fields: Record<number, RecordFields> = {},
): RetentionInput {
  const backups = Array.from({ length: count }, (_, index) => nameOf(index));
  const records = backups.map((name, index) => ({ name, rev: 1, checkedAtMs: 1, ...fields[index] }));
  const none = new Set<string>();
  return {
    keep: { last: 1 },
    backups,
    records,
    volumes: [],
    images: [],
    inUse: none,
    neededImages: none,
    ...overrides,
  };
}

/** The plan, with the copies that it leaves in place of those that it deletes. */
function retained(all: RetentionInput): ReturnType<typeof planRetention> {
  const plan = planRetention(all);
  return {
    ...plan,
    volumes: all.volumes.filter((each) => !plan.volumes.includes(each)),
    images: all.images.filter((each) => !plan.images.includes(each)),
  };
}

const copy = (index: number, node: string, dataId?: string, name = 'db'): StoredVolumeCopy => ({
  backup: nameOf(index),
  node,
  name,
  dataId,
});

test('the calendar agrees with Date', () => {
  for (let atMs = 0; atMs < Date.parse('2101-01-01'); atMs += 997 * HOUR + 61_000) {
    expect(utcInstant(utcTime(atMs))).toBe(atMs);
  }
});

test("recognizes only this cluster's backup names", () => {
  const name = backupName(ID, START + 1234);
  expect([name, backupTimeOf(name)]).toEqual(['skep-abc123-20260101T000001Z.backup', START + 1000]);
  const others = [
    backupName('another', START),
    `${name}.part`,
    `x${name}`,
    name.replace('0101T', '1341T'),
    'a.zip',
  ];
  expect([name, ...others].filter((each) => isOwnBackup(ID, each))).toEqual([name]);
});

test('a new name sorts last, even within one second or when the clock is behind', () => {
  expect(backupTimeOf(newBackupName(ID, START + 500, [nameOf(0)]))).toBe(START + 1000);
  expect(newBackupName(ID, START, [nameOf(3), nameOf(1)]) > nameOf(3)).toBe(true);
  expect(newBackupName(ID, START + 6 * HOUR, [nameOf(0)])).toBe(nameOf(1));
});

describe('retention rules', () => {
  /** 100 days of backups, the newest at the end of 10 April. */
  function retained(overrides: Partial<RetentionInput>): string[] {
    const all = input(400, overrides);
    const { remove } = planRetention(all);
    const remaining = all.backups.filter((name) => !remove.includes(name));
    return remaining.map((name) => new Date(backupTimeOf(name)).toISOString().slice(5, 13));
  }

  test('keep the newest backup of each period', () => {
    expect(retained({ keep: { last: 2 } })).toEqual(['04-10T12', '04-10T18']);
    expect(retained({ keep: { daily: 3 } })).toEqual(['04-08T18', '04-09T18', '04-10T18']);
    // 5 April and 29 March are Sundays.
    expect(retained({ keep: { weekly: 3 } })).toEqual(['03-29T18', '04-05T18', '04-10T18']);
    expect(retained({ keep: { monthly: 12 } })).toEqual(['01-31T18', '02-28T18', '03-31T18', '04-10T18']);
    expect(retained({ keep: { last: 2, daily: 2 } })).toEqual(['04-09T18', '04-10T12', '04-10T18']);
  });

  test('keep the newest good backup and those in use, and everything if none is good', () => {
    expect(retained({ records: [{ name: nameOf(7), rev: 1, checkedAtMs: 1 }] })).toEqual([
      '01-02T18',
      '04-10T18',
    ]);
    expect(retained({ inUse: new Set([nameOf(0)]) })).toEqual(['01-01T00', '04-10T18']);
    expect(retained({ records: [{ name: nameOf(7), rev: 0 }] })).toHaveLength(400);
  });
});

describe('the newest good copy of a volume', () => {
  const remaining = (volumes: StoredVolumeCopy[], fields: Record<number, RecordFields> = {}): number[] =>
    retained(input(4, { volumes }, fields)).volumes.map((each) => volumes.indexOf(each));
  const damaged = { error: 'bad', volumes: [{ node: 'a', name: 'db', error: 'damaged: bad' }] };

  test('is the only copy kept in an expired backup', () => {
    const volumes = [copy(0, 'a', 'x'), copy(1, 'a', 'x'), copy(1, 'b', 'y'), copy(3, 'b', 'y')];
    expect(retained(input(4, { volumes }))).toEqual({
      remove: [nameOf(0), nameOf(2)],
      trim: [nameOf(1)],
      volumes: [volumes[1], volumes[3]],
      images: [],
      shrinkages: [],
    });
    expect(lastCopiesIn(nameOf(1), input(4, { volumes }))).toEqual(['the newest copy of volume a/db']);
    expect(lastCopiesIn(nameOf(0), input(4, { volumes }))).toEqual([]);
  });

  test('follows a move, and is not replaced by other data of the same name', () => {
    expect(remaining([copy(0, 'a', 'x'), copy(3, 'b', 'x')])).toEqual([1]);
    expect(remaining([copy(0, 'a', 'x'), copy(3, 'a', 'empty')])).toEqual([0, 1]);
  });

  test('in the old format is released by a newer good copy from the same node', () => {
    expect(remaining([copy(0, 'a'), copy(1, 'a'), copy(3, 'b', 'x')])).toEqual([1, 2]);
    expect(remaining([copy(0, 'a'), copy(3, 'a', 'x')])).toEqual([1]);
    expect(remaining([copy(0, 'a'), copy(3, 'a', 'x')], { 3: damaged })).toEqual([0, 1]);
  });

  test('is the previous copy if the newest is damaged', () => {
    const volumes = [copy(0, 'a', 'x'), copy(1, 'a', 'x')];
    expect(remaining(volumes, { 1: damaged })).toEqual([0]);
    expect(remaining(volumes, { 0: damaged, 1: damaged })).toEqual([1]);
    // The record does not say which copy was damaged.
    expect(remaining(volumes, { 1: { error: 'bad' } })).toEqual([0, 1]);
  });

  test('is not replaced by a later backup of an older or diverged copy', () => {
    const newest = { ...copy(0, 'a', 'x'), clock: { a: 2 } };
    const later = (clock: Record<string, number>): number[] =>
      remaining([newest, { ...copy(3, 'a', 'x'), clock }]);
    expect([later({ a: 1 }), later({ a: 1, b: 5 }), later({ a: 2 })]).toEqual([[0, 1], [0, 1], [1]]);
  });

  test('can be in a backup whose hook failed', () => {
    expect(remaining([copy(0, 'a', 'x'), copy(1, 'a', 'x')], { 1: hookFailure('exit 1') })).toEqual([1]);
  });
});

test('the newest copy of an image remains while a service needs it', () => {
  const images = [0, 1].flatMap((index) => ['app', 'old'].map((name) => ({ backup: nameOf(index), name })));
  const plan = retained(input(3, { images, neededImages: new Set(['app']) }));
  expect(plan).toMatchObject({ remove: [nameOf(0)], trim: [nameOf(1)], images: images.slice(2) });
});

test('a check clears earlier damage, but not the errors of the backup itself', () => {
  const volumes = [
    { node: 'a', name: 'db' },
    { node: 'a', name: 'dump', error: 'exit 1' },
  ];
  const result = { name: 'n', place: '/p', nodeId: 'n1', endedAtMs: 1, volumes, ...hookFailure('exit 1') };
  const marked = withCheckResult(result, [{ node: 'a', name: 'db', message: 'bad' }]);
  expect(marked.volumes?.map(({ error }) => error)).toEqual(['damaged: bad', 'exit 1']);
  expect(withCheckResult(marked, [])).toEqual(result);
});

test('daily backups remain after one that was made with a clock far ahead', () => {
  const backups: string[] = [];
  const records = [80, 1, 2, 3, 4].map((day) => {
    const endedAtMs = START + day * 24 * HOUR;
    const name = newBackupName(ID, endedAtMs, backups);
    backups.push(name);
    return { name, endedAtMs, rev: 1, checkedAtMs: 1 };
  });
  const { remove } = planRetention(input(0, { backups, records, keep: { last: 1, daily: 3 } }));
  expect(remove).toEqual(backups.slice(0, 2));
});

describe('manual backups', () => {
  test('never cause another backup to be deleted', () => {
    const volumes = [copy(0, 'a', 'x'), copy(1, 'a', 'x'), copy(2, 'a', 'y'), copy(199, 'a', 'y')];
    for (const manual of [1, 2, 195, 199]) {
      const all = input(200, { volumes, keep: { last: 1, daily: 2 } }, { [manual]: { isManual: true } });
      const isOther = (name: string): boolean => name !== nameOf(manual);
      const without = planRetention({
        ...all,
        backups: all.backups.filter(isOther),
        volumes: volumes.filter(({ backup }) => isOther(backup)),
      });
      expect(planRetention(all).remove.filter(isOther)).toEqual(without.remove);
    }
  });

  test('expire after 30 days', () => {
    const expires = (count: number): boolean =>
      planRetention(input(count, {}, { 0: { isManual: true } })).remove.includes(nameOf(0));
    expect([expires(121), expires(122)]).toEqual([false, true]);
  });
});

test('each schedule expires only its own backups, and an interrupted one fills no rule', () => {
  const [shop, gone] = [{ stack: 'shop' }, { stack: 'gone' }];
  const fields = { 1: gone, 2: gone, 3: shop, 4: shop, 5: shop, 6: { ...shop, isUnfinished: true } };
  expect(planRetention(input(7, { stacks: [{ ...shop, keep: { last: 2 } }] }, fields)).remove).toEqual(
    [3, 6].map(nameOf),
  );
});

describe('the backup before a volume shrank', () => {
  const kept = (sizes: number[], fields: Record<number, RecordFields> = {}): number[] => {
    const volumes: StoredVolumeCopy[] = sizes.map((sizeBytes, index) => ({
      ...copy(index, 'a', 'x'),
      sizeBytes,
    }));
    return retained(input(sizes.length, { volumes }, fields)).volumes.map((each) => volumes.indexOf(each));
  };

  test('remains, also after the smaller copy has expired', () => {
    expect(kept([9, 9, 0, 0])).toEqual([1, 3]);
    expect(kept([10, 5, 5])).toEqual([2]);
    expect(kept([9, 9], { 0: { volumes: [{ node: 'a', name: 'db', shrankAtMs: START }] } })).toEqual([0, 1]);
  });

  test('is limited to two per volume, and to 90 days unless the volume is empty', () => {
    expect(kept([99, 1, 9, 1, 9, 1, 9, 1])).toEqual([0, 6, 7]);
    expect(kept([9, ...Array<number>(370).fill(1)])).toEqual([370]);
    expect(kept([9, ...Array<number>(370).fill(0)])).toEqual([0, 370]);
  });
});

test('the only backup is a last copy, even if it is not good', () => {
  const fields = { 0: hookFailure('exit 1') };
  expect(lastCopiesIn(nameOf(0), input(1, {}, fields))).toEqual(['the only cluster state']);
  expect(lastCopiesIn(nameOf(0), input(2, {}, fields))).toEqual([]);
});
