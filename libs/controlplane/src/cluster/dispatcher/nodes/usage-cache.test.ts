import { beforeEach, expect, test } from 'vitest';

import {
  HOST_METRICS,
  TASK_METRICS,
  packMetrics,
  type HostMetrics,
  type TaskMetrics,
  type UsageReport,
} from '@skep/wire';

import { UsageCache } from './usage-cache.ts';

let nowMs: number;
let cache: UsageCache;

beforeEach(() => {
  nowMs = 1_000_000;
  cache = new UsageCache({ nowMs: () => nowMs, monotonicMs: () => nowMs });
});

function report(host: HostMetrics, tasks: Readonly<Record<string, TaskMetrics>> = {}): UsageReport {
  return {
    t: 'usage',
    host: packMetrics(HOST_METRICS, [host]),
    taskIds: Object.keys(tasks),
    tasks: packMetrics(TASK_METRICS, Object.values(tasks)),
  };
}

test("computes rates from the node's clock, starting with the second report", () => {
  cache.record('n1', report({ atSeconds: 100, sentBytesTotal: 5 }, { a: { cpuSecondsTotal: 10, pids: 3 } }));
  expect(cache.task('n1', 'a')).toEqual({
    atMs: nowMs,
    everyMs: 10_000,
    figures: { cpuSecondsTotal: 10, pids: 3 },
    perSecond: {},
  });
  // The report is delayed in transit.
  nowMs += 13_000;
  cache.record(
    'n1',
    report(
      { atSeconds: 110, sentBytesTotal: 25 },
      { b: { cpuSecondsTotal: 1 }, a: { cpuSecondsTotal: 15, pids: 3 } },
    ),
  );
  expect(cache.task('n1', 'a')).toMatchObject({ atMs: nowMs, perSecond: { cpuSecondsTotal: 0.5 } });
  expect(cache.task('n1', 'b')).toMatchObject({ figures: { cpuSecondsTotal: 1 }, perSecond: {} });
  expect(cache.node('n1')?.perSecond).toEqual({ sentBytesTotal: 2 });
});

test('reports no rate after a counter reset', () => {
  cache.record('n1', report({ atSeconds: 100, sentBytesTotal: 500 }));
  cache.record('n1', report({ atSeconds: 110, sentBytesTotal: 1 }));
  expect(cache.node('n1')).toMatchObject({ figures: { sentBytesTotal: 1 }, perSecond: {} });
  cache.record('n1', report({ atSeconds: 3, sentBytesTotal: 9 }));
  expect(cache.node('n1')?.perSecond).toEqual({});
});

test('returns nothing after three missed intervals, or for an unreported task', () => {
  cache.record('n1', report({ atSeconds: 1 }, { a: { pids: 1 } }));
  nowMs += 30_000;
  expect(cache.task('n1', 'a')).toBeDefined();
  expect(cache.task('n1', 'other')).toBeUndefined();
  expect(cache.task('n2', 'a')).toBeUndefined();
  nowMs += 1;
  expect([cache.node('n1'), cache.task('n1', 'a')]).toEqual([undefined, undefined]);
});

test('increases the reporting interval with the task count of the node and the cluster', () => {
  const many = (count: number): Readonly<Record<string, TaskMetrics>> =>
    Object.fromEntries(Array.from({ length: count }, (_, index) => [String(index), {}]));
  expect(cache.record('small', report({}, many(100)))).toBe(10_000);
  expect(cache.record('large', report({}, many(1_000)))).toBe(20_000);
  expect(cache.record('huge', report({}, many(9_000)))).toBe(60_000);
  cache.forget('huge');
  for (let index = 0; index < 500; index += 1) {
    cache.record(`n${String(index)}`, report({}, many(200)));
  }
  expect(cache.intervalMs()).toBe(30_000);
  cache.clear();
  expect(cache.intervalMs()).toBe(10_000);
  expect(cache.node('small')).toBeUndefined();
});
