import { expect, test } from 'vitest';

import { sparkPath, sparkTop } from './spark-path.ts';

test('breaks the line at gaps', () => {
  expect(sparkPath([0, 1, null, 2, null], 2)).toBe('M0 1.00h0L1 0.50M3 0.00h0');
});

test('draws zero values on the baseline', () => {
  expect(sparkPath([0, 0], 0)).toBe('M0 1.00h0L1 1.00');
  expect(sparkPath([null], 0)).toBe('');
});

test('scales to the given maximum, or leaves headroom above the values', () => {
  const heightOf = (values: readonly (number | null)[], max?: number) =>
    sparkPath(values, sparkTop(values, max)).match(/[\d.]+(?=h0)/)?.[0];
  expect([heightOf([1], 8), heightOf([4], 8)]).toEqual(['0.88', '0.50']);
  expect([heightOf([1, null]), heightOf([4])]).toEqual(['0.33', '0.33']);
  expect(sparkTop([], undefined)).toBe(0);
});
