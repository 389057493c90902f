import { expect, test } from 'vitest';

import { figureTable, median, timesBetter, type BenchFigure } from './bench-figures.ts';

const WRITES: BenchFigure = {
  work: 'writes',
  unit: '/s',
  value: 600,
  peer: { name: 'etcd', value: 500 },
};
const START: BenchFigure = { work: 'one replica', unit: 's', value: 0.1, goal: '4x' };

test('median does not depend on the input order', () => {
  expect([[3], [9, 1, 5], [4, 1, 9, 2]].map(median)).toEqual([3, 5, 3]);
  expect(median([])).toBeNaN();
});

test('higher is better for rates, lower for other units', () => {
  expect(timesBetter(WRITES)).toBe(1.2);
  expect(timesBetter({ ...START, peer: { name: 'dockerd', value: 0.5 } })).toBe(5);
  expect(timesBetter(START)).toBeUndefined();
});

test('figureTable leaves empty cells for missing values', () => {
  expect(figureTable([WRITES, START])).toBe(
    [
      '| Work        | Skep   | Peer        | Times better | Goal |',
      '| ----------- | ------ | ----------- | ------------ | ---- |',
      '| writes      | 600/s  | etcd: 500/s | 1.20x        |      |',
      '| one replica | 0.10 s |             |              | 4x   |',
    ].join('\n'),
  );
});
