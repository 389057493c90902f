import { expect, test } from 'vitest';

import { extendSelection, toggleSelection } from './selection.ts';

const keys = ['a', 'b', 'c', 'd'];

test('toggles a row', () => {
  const one = toggleSelection(new Set(), 'a');
  expect([...one]).toEqual(['a']);
  expect([...toggleSelection(one, 'a')]).toEqual([]);
});

test.each([
  ['down', 'b', 'd', ['b', 'c', 'd']],
  ['up', 'c', 'a', ['a', 'b', 'c']],
  ['without an anchor', undefined, 'c', ['c']],
  ['not at all from a removed row', 'x', 'c', []],
])('extends a selection %s', (_how, from, to, expected) => {
  expect([...extendSelection(new Set(), keys, { from, to })].sort()).toEqual(expected);
});
