import { expect, test } from 'vitest';

import { planEviction } from './eviction.ts';

const LIMITS = { periodMs: 10_000, maxBytes: 1_000, maxTasks: 100 };

/** Returns tasks of a service that ended one millisecond apart. */
function tasksOf(service: string, fromMs: number, sizes: readonly number[]) {
  return sizes.map((sizeBytes, index) => ({
    taskId: `${service}${String(index)}`,
    service,
    endedAtMs: fromMs + index,
    sizeBytes,
  }));
}

const times = (count: number, size: number): number[] => Array.from({ length: count }, () => size);

test('logs expire at the end of the period, and all do with a period of 0', () => {
  const tasks = tasksOf('web', 0, [1, 1]);
  expect(planEviction(tasks, LIMITS, 9_999)).toEqual([]);
  expect(planEviction(tasks, LIMITS, 10_000)).toEqual(['web0']);
  expect(planEviction(tasks, { ...LIMITS, periodMs: 0 }, -5)).toEqual(['web0', 'web1']);
});

test('the oldest logs go first, even if a new one is larger', () => {
  const old = times(20, 45).flatMap((size, index) => tasksOf(`s${String(index)}-`, index, [size]));
  expect(planEviction([...tasksOf('new', 100, [180]), ...old], LIMITS, 200)).toEqual(['s0-0', 's1-0']);
});

test('a noisy service evicts its own logs', () => {
  const tasks = [...tasksOf('db', 0, [100, 100]), ...tasksOf('noisy', 100, times(4, 300))];
  expect(planEviction(tasks, LIMITS, 200)).toEqual(['noisy0', 'noisy1']);
});

test('a crash loop evicts its own entries', () => {
  const tasks = [...tasksOf('job', 0, times(20, 1)), ...tasksOf('loop', 100, times(82, 1))];
  expect(planEviction(tasks, LIMITS, 200)).toEqual(['loop0', 'loop1']);
});

test('a log that exceeds the limit evicts nothing else', () => {
  const tasks = [...tasksOf('db', 0, [100]), ...tasksOf('web', 100, [10, 5_000])];
  expect(planEviction(tasks, LIMITS, 200)).toEqual(['web1']);
});

test('one log that nearly fills the limit does not displace the others', () => {
  const tasks = [...tasksOf('db', 0, [40, 40]), ...tasksOf('big', 100, [990])];
  expect(planEviction(tasks, LIMITS, 200)).toEqual(['big0']);
});
