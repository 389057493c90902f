import { beforeEach, expect, test } from 'vitest';

import {
  HOST_METRICS,
  TASK_METRICS,
  packMetrics,
  type HostMetrics,
  type TaskMetrics,
  type UsageReport,
} from '@skep/wire';

import { UsageBook } from './usage-book.ts';

let nowMs: number;
let book: UsageBook;

beforeEach(() => {
  nowMs = 1_000_000;
  book = new UsageBook({ nowMs: () => nowMs, monotonicMs: () => nowMs });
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
  book.take('n1', report({ atSeconds: 100, sentBytesTotal: 5 }, { a: { cpuSecondsTotal: 10, pids: 3 } }));
  expect(book.task('n1', 'a')).toEqual({
    atMs: nowMs,
    everyMs: 10_000,
    figures: { cpuSecondsTotal: 10, pids: 3 },
    perSecond: {},
  });
  // The report is delayed in transit.
  nowMs += 13_000;
  book.take(
    'n1',
    report(
      { atSeconds: 110, sentBytesTotal: 25 },
      { b: { cpuSecondsTotal: 1 }, a: { cpuSecondsTotal: 15, pids: 3 } },
    ),
  );
  expect(book.task('n1', 'a')).toMatchObject({ atMs: nowMs, perSecond: { cpuSecondsTotal: 0.5 } });
  expect(book.task('n1', 'b')).toMatchObject({ figures: { cpuSecondsTotal: 1 }, perSecond: {} });
  expect(book.node('n1')?.perSecond).toEqual({ sentBytesTotal: 2 });
});

test('reports no rate after a counter reset', () => {
  book.take('n1', report({ atSeconds: 100, sentBytesTotal: 500 }));
  book.take('n1', report({ atSeconds: 110, sentBytesTotal: 1 }));
  expect(book.node('n1')).toMatchObject({ figures: { sentBytesTotal: 1 }, perSecond: {} });
  book.take('n1', report({ atSeconds: 3, sentBytesTotal: 9 }));
  expect(book.node('n1')?.perSecond).toEqual({});
});

test('returns nothing after three missed intervals, or for an unreported task', () => {
  book.take('n1', report({ atSeconds: 1 }, { a: { pids: 1 } }));
  nowMs += 30_000;
  expect(book.task('n1', 'a')).toBeDefined();
  expect(book.task('n1', 'other')).toBeUndefined();
  expect(book.task('n2', 'a')).toBeUndefined();
  nowMs += 1;
  expect([book.node('n1'), book.task('n1', 'a')]).toEqual([undefined, undefined]);
});

test('increases the reporting interval with the task count of the node and the cluster', () => {
  const many = (count: number): Readonly<Record<string, TaskMetrics>> =>
    Object.fromEntries(Array.from({ length: count }, (_, index) => [String(index), {}]));
  expect(book.take('small', report({}, many(100)))).toBe(10_000);
  expect(book.take('large', report({}, many(1_000)))).toBe(20_000);
  expect(book.take('huge', report({}, many(9_000)))).toBe(60_000);
  book.forget('huge');
  for (let index = 0; index < 500; index += 1) {
    book.take(`n${String(index)}`, report({}, many(200)));
  }
  expect(book.paceMs()).toBe(30_000);
  book.clear();
  expect(book.paceMs()).toBe(10_000);
  expect(book.node('small')).toBeUndefined();
});
