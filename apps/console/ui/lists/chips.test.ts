import { expect, test } from 'vitest';

import { areSameChips, chipsOf, countFieldValues, toggleValue } from './chips.ts';
import type { FilterFields } from './filter.ts';

const isName = (value: string) =>
  ['healthy', 'progressing', 'attention', 'warning', 'worker-1', 'worker-2'].includes(value);

test.each([
  ['', 'state', 'attention', 'state:attention'],
  ['state:attention', 'state', 'attention', ''],
  ['web', 'state', 'attention', 'state:attention web'],
  // Partial input stays unchanged at the end.
  ['"shop w', 'state', 'attention', 'state:attention "shop w'],
  ['state:attention "shop w', 'state', 'attention', '"shop w'],
  ['web  state:attention  api', 'state', 'attention', 'web api'],
  ['state:attention web', 'state', 'progressing', 'state:attention,progressing web'],
  ['state:attention,progressing web', 'state', 'attention', 'state:progressing web'],
  ['STATE=Attention', 'state', 'attention', ''],
  ['state:"attention" state:attention,healthy', 'state', 'attention', 'state:healthy'],
  ['-node:worker-1', 'node', 'worker-1', ''],
  ['-node:worker-1,worker-2', 'node', 'worker-1', '-node:worker-2'],
  ['-node:worker-1', 'node', 'worker-2', 'node:worker-2 -node:worker-1'],
  // The complete name replaces a partial one.
  ['node:wor', 'node', 'worker-2', 'node:worker-2'],
  ['node:worker-1', 'node', 'worker-2', 'node:worker-1,worker-2'],
])('in %j, toggling %s:%s gives %j', (text, key, value, next) => {
  expect(toggleValue(text, { key, value }, isName)).toBe(next);
});

const rows: readonly FilterFields[] = [
  { state: ['Failed', 'attention', 'failed'], stack: 'Shop', node: 'worker-10' },
  { state: ['Degraded 1/2', 'warning', 'attention'], stack: 'Shop', node: 'worker-10' },
  { state: ['Healthy', 'healthy'], stack: undefined, node: 'worker-10' },
];
const chips = (text: string, all = rows) =>
  chipsOf(countFieldValues(all, ['state', 'stack', 'node']), text, all.length);
const describeChips = (text: string, all = rows) =>
  chips(text, all).map(({ key, value, count, choice }) =>
    [`${key}:${value}`, count, choice].filter((part) => part !== undefined).join(' '),
  );

test('counts rows, and omits values that no row or every row has', () => {
  expect(describeChips('')).toEqual(['state:healthy 1', 'state:attention 2', 'stack:Shop 2']);
  expect(describeChips('', [])).toEqual([]);
});

test('reflects the filter text, and keeps a selected chip with a count of 0', () => {
  expect(describeChips('state:ATTENTION,progressing -stack:shop web')).toEqual([
    'state:healthy 1',
    'state:progressing 0 only',
    'state:attention 2 only',
    'stack:Shop 2 not',
  ]);
  expect(describeChips('node:worker-10')).toContain('node:worker-10 3 only');
  expect(describeChips('node:worker-1 attention')).toEqual(describeChips(''));
});

test('offers the most frequent values and the selected ones', () => {
  const many = Array.from({ length: 12 }, (_, index) =>
    Array.from({ length: index + 1 }, (): FilterFields => ({ node: `n${String(index)}` })),
  ).flat();
  const names = ['node:n6 7', 'node:n7 8', 'node:n8 9', 'node:n9 10', 'node:n10 11', 'node:n11 12'];
  expect(describeChips('', many)).toEqual(names);
  expect(describeChips('node:n2', many)).toEqual(['node:n2 3 only', ...names]);
});

test('compares chips by value', () => {
  expect(areSameChips(chips('web'), chips('web'))).toBe(true);
  expect(areSameChips(chips('web'), chips('api'))).toBe(false);
  expect(areSameChips(chips(''), chips('', rows.slice(1)))).toBe(false);
});
