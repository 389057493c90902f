import { expect, test, vi } from 'vitest';

import { USAGE_METRICS } from './layout.ts';
import { UsageHistory } from './usage-history.ts';
import { bytesOfSeries } from './usage-series.ts';
import type { UsageSteps } from './usage-steps.ts';
import { decodeValue, encodeValue } from './value-codec.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const START = 500_000 * HOUR;

/** A sample with only the CPU usage. */
function cpus(used: number): number[] {
  return [used];
}

/** Adds a sample every 10 seconds. */
function fill(
  history: UsageHistory,
  { from = START, until, id = 'n1' }: { from?: number; until: number; id?: string },
  used: (atMs: number) => number,
): void {
  for (let atMs = from; atMs < until; atMs += 10_000) {
    history.prune(atMs);
    history.record('node', id, atMs, cpus(used(atMs)));
  }
}

function rounded(steps: UsageSteps | undefined, lane: 0 | 1 = 0): (number | null)[] | undefined {
  return steps?.column(0, lane).map((value) => (value === null ? null : Math.round(value * 100) / 100));
}

test('encodes values of any size within 0.1%, and preserves zero and unknown', () => {
  for (const value of [0.001, 0.25, 1, 64, 1500, 2 ** 33, 1e15]) {
    expect(Math.abs(decodeValue(encodeValue(value)) / value - 1)).toBeLessThan(0.001);
  }
  expect([
    decodeValue(encodeValue(0)),
    decodeValue(encodeValue(Number.NaN)),
    decodeValue(encodeValue(-1)),
  ]).toEqual([0, NaN, NaN]);
  expect(decodeValue(encodeValue(1e30))).toBeCloseTo(1e18, -16);
  expect(encodeValue(1e30)).toBeLessThan(2 ** 16);
});

test('a step has an average and a peak, and gaps stay empty', () => {
  const history = new UsageHistory();
  fill(history, { until: START + MINUTE }, (atMs) => ((atMs - START) % 30_000) / 10_000);
  fill(history, { from: START + 2 * MINUTE, until: START + 2.5 * MINUTE }, () => 5);
  const nowMs = START + 3 * MINUTE;
  const steps = history.read('node', 'n1', { fromMs: START, untilMs: nowMs, nowMs });
  expect(steps?.stepMs).toBe(30_000);
  expect(rounded(steps)).toEqual([1, 1, null, null, 5, null]);
  expect(rounded(steps, 1)).toEqual([2, 2, null, null, 5, null]);
  expect(steps?.column(1, 0)).toEqual([null, null, null, null, null, null]);
  expect(rounded(steps?.merged(2))).toEqual([1, null, 5]);
  expect(rounded(steps?.merged(4))).toEqual([1, 5]);
  expect(history.read('node', 'other', { fromMs: START, untilMs: nowMs, nowMs })).toBeUndefined();
});

test('downsamples a day to coarse steps, including the current one', () => {
  const history = new UsageHistory();
  const nowMs = START + 30 * HOUR + 5 * MINUTE;
  fill(history, { until: nowMs }, (atMs) => 1 + Math.floor((atMs - START) / HOUR));
  const steps = history.read('node', 'n1', { fromMs: nowMs - 24 * HOUR, untilMs: nowMs, nowMs });
  expect(steps?.stepMs).toBe(10 * MINUTE);
  expect(steps?.count).toBe(145);
  const values = rounded(steps) ?? [];
  expect(values).not.toContain(null);
  expect([values[0], values.at(-2), values.at(-1)].map((value) => Math.round(value ?? 0))).toEqual([
    7, 30, 31,
  ]);
  // A step that has left the ring buffer must not return the value that replaced it.
  const old = history.read('node', 'n1', { fromMs: START, untilMs: START + HOUR, nowMs });
  expect(new Set(rounded(old))).toEqual(new Set([null]));
});

test('returns no stale steps after a pause longer than the ring buffer', () => {
  const history = new UsageHistory();
  fill(history, { until: START + 2 * HOUR }, () => 3);
  fill(history, { from: START + 20 * HOUR, until: START + 20 * HOUR + MINUTE }, () => 4);
  const nowMs = START + 20 * HOUR + MINUTE;
  const hour = history.read('node', 'n1', { fromMs: nowMs - HOUR, untilMs: nowMs, nowMs });
  expect(rounded(hour)?.filter((value) => value !== null)).toEqual([4, 4]);
  const day = rounded(history.read('node', 'n1', { fromMs: START, untilMs: nowMs, nowMs }));
  expect(day?.filter((value) => value !== null)).toEqual([...Array<number>(12).fill(3), 4]);
});

test('keeps recording after the clock is set back', () => {
  const history = new UsageHistory();
  fill(history, { from: START + 10 * HOUR, until: START + 10 * HOUR + MINUTE }, () => 3);
  fill(history, { until: START + MINUTE }, () => 4);
  const nowMs = START + MINUTE;
  expect(rounded(history.read('node', 'n1', { fromMs: START, untilMs: nowMs, nowMs }))).toEqual([4, 4]);
});

test('keeps the earlier steps when the clock is set back', () => {
  const history = new UsageHistory();
  fill(history, { until: START + 5 * HOUR }, () => 3);
  // A new leader whose clock is half an hour behind.
  fill(history, { from: START + 4.5 * HOUR, until: START + 4.5 * HOUR + MINUTE }, () => 4);
  const nowMs = START + 4.5 * HOUR + MINUTE;
  const hour = rounded(history.read('node', 'n1', { fromMs: nowMs - 3 * MINUTE, untilMs: nowMs, nowMs }));
  expect(hour).toEqual([3, 3, 3, 3, 4, 4]);
  const day = rounded(history.read('node', 'n1', { fromMs: START, untilMs: nowMs, nowMs }));
  expect(day).toEqual([...Array<number>(27).fill(3), 4]);
});

test('a re-elected leader restarts the average of the current step', () => {
  const [first, second] = [new UsageHistory(), new UsageHistory()];
  fill(first, { until: START + 20_000 }, () => 8);
  // The clock of the second manager is ahead, so the next step is complete there.
  fill(second, { from: START + 30_000, until: START + MINUTE }, () => 2);
  first.merge(second.changes({ sinceMs: 0 }, { nowMs: START + MINUTE, bytesMax: 1e6 }));
  first.record('node', 'n1', START + 50_000, cpus(4));
  const range = { fromMs: START, untilMs: START + MINUTE, nowMs: START + MINUTE };
  expect(rounded(first.read('node', 'n1', range))).toEqual([8, 4]);
});

test('a trend has one metric in a few steps, with gaps', () => {
  const history = new UsageHistory();
  fill(history, { until: START + 3 * MINUTE }, () => 1);
  fill(history, { from: START + 6 * MINUTE, until: START + 8 * MINUTE }, (atMs) =>
    atMs < START + 7 * MINUTE ? 2 : 4,
  );
  const range = { nowMs: START + 8 * MINUTE, stepMs: 3 * MINUTE, count: 4 };
  const trend = history.trend('node', 'n1', 'cpusUsed', range);
  expect(trend?.map((value) => (value === null ? null : Math.round(value * 100) / 100))).toEqual([
    null,
    1,
    null,
    3,
  ]);
  expect(history.trend('node', 'n1', 'memoryUsedBytes', range)).toEqual([null, null, null, null]);
  expect(history.trend('node', 'n1', 'readBytesPerSecond', range)).toBeUndefined();
  expect(history.trend('node', 'other', 'cpusUsed', range)).toBeUndefined();
});

test('replicates the full history in pages, and then the changes', () => {
  const leader = new UsageHistory();
  const other = new UsageHistory();
  const copy = (sinceMs: number, nowMs: number, bytesMax: number): number => {
    let parts = 0;
    for (let after: string | undefined = ''; after !== undefined; parts += 1) {
      const changes = leader.changes({ sinceMs, after }, { nowMs, bytesMax });
      other.merge(changes);
      after = changes.next;
    }
    return parts;
  };
  const first = START + 3 * HOUR;
  const second = first + 25 * MINUTE;
  for (const id of ['a', 'b', 'c']) {
    fill(leader, { until: first, id }, (atMs) => (atMs - START) / HOUR);
  }
  expect(copy(0, first, 1)).toBe(4);
  for (const id of ['a', 'b']) {
    fill(leader, { from: first, until: second, id }, () => 9);
  }
  const changes = leader.changes({ sinceMs: first }, { nowMs: second, bytesMax: 1e6 });
  expect(changes.series.map(({ key }) => key)).toEqual(['node/a', 'node/b']);
  copy(first, second, 1e6);
  // Merging is idempotent.
  copy(first, second, 1e6);
  other.prune(second);
  for (const id of ['a', 'b', 'c']) {
    for (const span of [HOUR, 24 * HOUR]) {
      const range = { fromMs: second - span, untilMs: second, nowMs: second };
      const expected = rounded(leader.read('node', id, range));
      expect(rounded(other.read('node', id, range))).toEqual(expected);
      expect(expected?.some((value) => value !== null)).toBe(true);
    }
  }
});

test('a page with the last step of many series is limited by their number', () => {
  const history = new UsageHistory();
  for (let index = 0; index < 2500; index += 1) {
    history.record('node', `n${String(index)}`, START, cpus(1));
  }
  const options = { nowMs: START + MINUTE, bytesMax: Infinity };
  const first = history.changes({ sinceMs: 0 }, options);
  const second = history.changes({ sinceMs: 0, after: first.next }, options);
  expect([first.series.length, second.series.length, second.next]).toEqual([2000, 500, undefined]);
});

test('detects that a restarted manager has less history, and backfills it', () => {
  const [longer, shorter, empty] = [new UsageHistory(), new UsageHistory(), new UsageHistory()];
  const nowMs = START + 30 * HOUR + 7 * MINUTE;
  const run = (history: UsageHistory, fromMs: number): void => {
    for (let atMs = fromMs; atMs < nowMs; atMs += 10_000) {
      history.record('cluster', 'all', atMs, cpus(3));
    }
  };
  run(longer, START);
  run(shorter, nowMs - 3 * MINUTE);
  const exported = (history: UsageHistory) => history.changes({ sinceMs: 0 }, { nowMs, bytesMax: 1e6 });
  expect(longer.compareCoverage(exported(shorter))).toBe('longer');
  expect(shorter.compareCoverage(exported(longer))).toBe('shorter');
  expect(longer.compareCoverage(exported(empty))).toBe('longer');
  expect(empty.compareCoverage(exported(longer))).toBe('shorter');
  expect(empty.compareCoverage(exported(new UsageHistory()))).toBe('same');
  shorter.merge(exported(longer));
  expect(shorter.compareCoverage(exported(longer))).toBe('same');
  for (const span of [HOUR, 24 * HOUR]) {
    const steps = shorter.read('cluster', 'all', { fromMs: nowMs - span, untilMs: nowMs, nowMs });
    expect(new Set(rounded(steps))).toEqual(new Set([3]));
  }
});

test('ignores the additional metrics and kinds of a newer manager', () => {
  const [newer, older] = [new UsageHistory(), new UsageHistory()];
  fill(newer, { until: START + MINUTE }, () => 2);
  const changes = newer.changes({ sinceMs: 0 }, { nowMs: START + MINUTE, bytesMax: 1e6 });
  const [node] = changes.series;
  // One more metric at the end of each step, and an unknown kind.
  const width = USAGE_METRICS.node.length;
  const codes = new Uint8Array(2 * (width + 1) * 4);
  codes.set(node!.fine!.codes.subarray(0, width * 4));
  codes.set(node!.fine!.codes.subarray(width * 4), (width + 1) * 4);
  older.merge({
    ...changes,
    widths: { node: width + 1, dream: 3 },
    series: [
      { key: 'node/n1', fine: { first: node!.fine!.first, codes } },
      { key: 'dream/x', fine: { first: 1, codes } },
    ],
  });
  const range = { fromMs: START, untilMs: START + MINUTE, nowMs: START + MINUTE };
  expect(rounded(older.read('node', 'n1', range))).toEqual([2, 2]);
  expect(older.size).toBe(1);
});

test('lists the eviction candidates once for any number of new services', () => {
  const history = new UsageHistory(2000 * bytesOfSeries('task'));
  for (let index = 0; index < 2000; index += 1) {
    history.record('task', `t${String(index)}`, START, cpus(1));
  }
  const listIds = vi.spyOn(history, 'idsOf');
  for (let index = 0; index < 500; index += 1) {
    history.record('service', `s${String(index)}`, START, cpus(1));
  }
  expect(listIds).toHaveBeenCalledTimes(1);
  expect(history.idsOf('service')).toHaveLength(500);
  expect(history.idsOf('task').at(0)).toBe('t0');
});

test('at the memory limit, evicts ended tasks first and then the newest, but never nodes', () => {
  const history = new UsageHistory(3 * bytesOfSeries('task') + bytesOfSeries('node'));
  const take = (kind: 'node' | 'task', id: string, atMs: number): void => {
    history.record(kind, id, atMs, cpus(1));
  };
  take('node', 'n1', START);
  ['a', 'b', 'c', 'd'].forEach((id) => {
    take('task', id, START);
  });
  expect(history.idsOf('task')).toEqual(['a', 'b', 'c']);
  const later = START + 10 * MINUTE;
  ['a', 'c'].forEach((id) => {
    take('task', id, later);
  });
  history.prune(later);
  take('task', 'd', later);
  take('task', 'e', later);
  expect(history.idsOf('task')).toEqual(['a', 'c', 'd']);
  take('node', 'n2', later);
  expect([history.idsOf('node'), history.idsOf('task')]).toEqual([['n1', 'n2'], ['a']]);
  expect(history.bytes).toBeLessThanOrEqual(3 * bytesOfSeries('task') + bytesOfSeries('node'));
  history.prune(later + 30 * HOUR);
  expect([history.size, history.bytes]).toEqual([0, 0]);
});
