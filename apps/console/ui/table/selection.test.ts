import { expect, test } from 'vitest';

import { extended, toggled } from './selection.ts';

const keys = ['a', 'b', 'c', 'd'];

test('toggles a row', () => {
  const one = toggled(new Set(), 'a');
  expect([...one]).toEqual(['a']);
  expect([...toggled(one, 'a')]).toEqual([]);
});

test.each([
  ['down', 'b', 'd', ['b', 'c', 'd']],
  ['up', 'c', 'a', ['a', 'b', 'c']],
  ['from nowhere', undefined, 'c', ['c']],
  ['from a row that is gone', 'x', 'c', []],
])('extends a selection %s', (_how, from, to, wanted) => {
  expect([...extended(new Set(), keys, { from, to })].sort()).toEqual(wanted);
});
