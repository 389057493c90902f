import { expect, test } from 'vitest';

import { commitLineage, markLineage, newLineage } from './copy-lineage.ts';
import { advanceClock, compareVersions, newestData, type DataCandidate } from './data-versions.ts';
import { CLOCK_WRITERS_MAX, DataClock } from './volume.ts';

test.each<[string, DataCandidate[], number[]]>([
  ['a moved copy supersedes its source', [{ clock: { a: 9 } }, { clock: { a: 9, b: 1 } }], [1]],
  [
    'a higher generation does not hide a divergence',
    [{ clock: { a: 99 } }, { clock: { a: 9, b: 1 } }],
    [0, 1],
  ],
  ['equal copies both remain', [{ clock: { a: 1 } }, { clock: { a: 1 } }], [0, 1]],
  [
    'other data does not compete',
    [
      { dataId: 'x', clock: { a: 1 } },
      { dataId: 'y', clock: { a: 2 } },
    ],
    [0, 1],
  ],
  [
    'a later backup of an older copy is older',
    [
      { backup: '1', clock: { a: 2 } },
      { backup: '2', clock: { a: 1 } },
    ],
    [0],
  ],
  [
    'the time orders equal backups',
    [
      { backup: '1', clock: { a: 1 } },
      { backup: '2', clock: { a: 1 } },
    ],
    [1],
  ],
  [
    'the time orders backups without a clock',
    [{ backup: '1' }, { backup: '2', clock: { a: 1 } }, { backup: '3' }],
    [2],
  ],
])('%s', (_, candidates, positions) => {
  const expected = positions.map((at) => candidates[at]);
  expect(newestData(candidates)).toEqual(expected);
  expect(newestData(candidates.toReversed())).toEqual(expected.toReversed());
});

test('a clock at its limit stays valid, and never looks older than its past', () => {
  let clock = {};
  for (let writer = 0; writer < 2 * CLOCK_WRITERS_MAX; writer += 1) {
    const next = DataClock.parse(advanceClock(clock, `w${String(writer)}`));
    const order = compareVersions({ dataId: '', clock: next }, { dataId: '', clock });
    expect(order).toBe(writer < CLOCK_WRITERS_MAX ? 'newer' : 'diverged');
    clock = next;
  }
});

test('a copy ignores a repeated decision, and rejects an earlier one', () => {
  const mark = { epoch: 5, supersedes: { b: 3 } };
  const marked = markLineage(newLineage('x', 'a'), mark, 'a');
  expect(marked.clock).toEqual({ a: 2, b: 3 });
  expect(markLineage(marked, mark, 'a')).toEqual(marked);
  expect(() => markLineage(marked, { epoch: 4, stale: 'moved' }, 'a')).toThrow('after this request');
  expect(() => commitLineage(marked, { dataId: 'x', mark: { epoch: 4 } }, 'a')).toThrow('after this request');
});
