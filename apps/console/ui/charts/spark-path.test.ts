import { expect, test } from 'vitest';

import { firstKnownStep, sparkPaths, sparkTop } from './spark-path.ts';

test('breaks the line and the area at gaps, and marks them', () => {
  expect(sparkPaths([0, 1, null, 2], 2)).toEqual({
    width: 4,
    line: 'M0 1.00L0.5 1.00L1.5 0.50H2M3 0.00L3.5 0.00H4',
    area: 'M0 1.00L0.5 1.00L1.5 0.50H2V1H0ZM3 0.00L3.5 0.00H4V1H3Z',
    gaps: 'M2 0H3V1H2Z',
  });
});

test('draws a single value across the width, without a gap for the current step', () => {
  expect(sparkPaths([1, null], 2)).toMatchObject({ width: 1, line: 'M0 0.50L0.5 0.50H1', gaps: '' });
});

test('draws zero values on the baseline, and missing values not at all', () => {
  expect(sparkPaths([0], 0).line).toBe('M0 1.00L0.5 1.00H1');
  expect(sparkPaths([null, null], 0)).toMatchObject({ line: '', area: '', gaps: 'M0 0H1V1H0Z' });
});

test('starts at the first value of any line', () => {
  expect(firstKnownStep([[null, null, 1], [null, 0, 1], [null]])).toBe(1);
  expect(firstKnownStep([[null]])).toBe(0);
});

test('scales to the given maximum, or leaves headroom above the values', () => {
  expect([sparkTop([1], 8), sparkTop([4, null], undefined), sparkTop([], undefined)]).toEqual([8, 6, 0]);
});
