import fc from 'fast-check';
import { expect, test } from 'vitest';

import { LevelCounts, timeRangeOf, edgesOf, moveEdge, type Histogram } from './histogram.ts';

const at = (ms: number) => `${String(ms)}000000`;

test('counts lines by level, and lines without a level as info', () => {
  const counts = new LevelCounts();
  counts.add({ tsNs: at(10_100), level: 'E' });
  counts.add({ tsNs: at(10_900), level: null });
  counts.add({ tsNs: at(12_000), level: 'W' });
  counts.add({ tsNs: '', level: 'W' });
  expect(counts.toHistogram()).toEqual({
    fromMs: 10_000,
    stepMs: 1_000,
    bars: [
      [1, 0, 1, 0],
      [0, 0, 0, 0],
      [0, 1, 0, 0],
    ],
  });
  counts.clear();
  expect(counts.toHistogram()).toBeUndefined();
});

test('counts every line in at most 60 bars for any time span', () => {
  fc.assert(
    fc.property(
      fc.array(fc.integer({ min: 1, max: 400 * 86_400 }), { minLength: 1, maxLength: 200 }),
      (seconds) => {
        const counts = new LevelCounts();
        seconds.forEach((second) => {
          counts.add({ tsNs: at(second * 1_000), level: 'I' });
        });
        const { bars = [], fromMs = 0, stepMs = 1 } = counts.toHistogram() ?? {};
        expect(bars.length).toBeLessThanOrEqual(60);
        expect(bars.flat().reduce((sum, count) => sum + count, 0)).toBe(seconds.length);
        expect(fromMs % stepMs).toBe(0);
      },
    ),
  );
});

const TEN: Histogram = {
  fromMs: 60_000,
  stepMs: 1_000,
  bars: Array.from({ length: 10 }, () => [0, 0, 1, 0]),
};

test('converts between a time range and bar edges', () => {
  expect(edgesOf(TEN, undefined)).toEqual([0, 10]);
  expect(timeRangeOf(TEN, [0, 10])).toBeUndefined();
  expect(timeRangeOf(TEN, [5, 2])).toEqual({ fromMs: 62_000, toMs: 65_000 });
  expect(edgesOf(TEN, { fromMs: 62_000, toMs: 65_000 })).toEqual([2, 5]);
  expect(edgesOf(TEN, { fromMs: 1, toMs: 90_000 })).toEqual([0, 10]);
});

test.each([
  [[2, 5], 0, 'ArrowRight', [3, 5]],
  [[4, 5], 0, 'ArrowRight', [4, 5]],
  [[2, 5], 0, 'Home', [0, 5]],
  [[2, 5], 1, 'End', [2, 10]],
  [[2, 5], 1, 'PageDown', [2, 3]],
  [[2, 5], 1, 'ArrowUp', [2, 6]],
  [[2, 5], 1, 'a', undefined],
] as const)('in %j, moves edge %i on %s to %j', (edges, side, key, expected) => {
  expect(moveEdge(edges, side, key, 10)).toEqual(expected);
});
