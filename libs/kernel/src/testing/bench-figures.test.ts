import { expect, test } from 'vitest';

import { figureTable, median, timesBetter, type BenchFigure } from './bench-figures.ts';

const WRITES: BenchFigure = {
  ...{ work: 'writes', unit: '/s', value: 600 },
  peer: { name: 'etcd', value: 500 },
};
const START: BenchFigure = { work: 'one replica', unit: 's', value: 0.1, goal: '4x' };

test('the median is in the middle, in whatever order the values come', () => {
  expect([[3], [9, 1, 5], [4, 1, 9, 2]].map(median)).toEqual([3, 5, 3]);
  expect(median([])).toBeNaN();
});

test('more is better of rates, less of everything else', () => {
  expect(timesBetter(WRITES)).toBe(1.2);
  expect(timesBetter({ ...START, peer: { name: 'dockerd', value: 0.5 } })).toBe(5);
  expect(timesBetter(START)).toBeUndefined();
});

test('a table has a cell for each part, also for one that is not there', () => {
  expect(figureTable([WRITES, START])).toBe(
    [
      '| Work        | Skep   | Peer        | Times better | Goal |',
      '| ----------- | ------ | ----------- | ------------ | ---- |',
      '| writes      | 600/s  | etcd: 500/s | 1.20x        |      |',
      '| one replica | 0.10 s |             |              | 4x   |',
    ].join('\n'),
  );
});
