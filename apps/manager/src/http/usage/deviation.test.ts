import { expect, test } from 'vitest';

import { byDeviation } from './deviation.ts';

function task(
  name: string,
  cpusUsed: (number | null)[],
  memoryUsedBytes: (number | null)[] = [100, 100],
): { name: string; cpusUsed: (number | null)[]; memoryUsedBytes: (number | null)[] } {
  return { name, cpusUsed, memoryUsedBytes };
}

test('sorts an outlier in CPU or memory first', () => {
  const busy = [task('a', [1, 1]), task('b', [1, 1]), task('c', [3, 3]), task('d', [1, 1])];
  expect(byDeviation(busy).map(({ name }) => name)).toEqual(['c', 'a', 'b', 'd']);
  const leaking = [task('a', [1, 1]), task('b', [1, 1], [100, 400]), task('c', [1.1, 1])];
  expect(byDeviation(leaking)[0]?.name).toBe('b');
});

test('ignores gaps', () => {
  const tasks = [task('b', [null, null], [null, null]), task('a', [null, 2]), task('c', [2, 2])];
  expect(byDeviation(tasks).map(({ name }) => name)).toEqual(['a', 'b', 'c']);
  expect(byDeviation([])).toEqual([]);
});
