import { expect, test } from 'vitest';

import type { FilterFields } from './filter.ts';
import { suggest } from './suggest.ts';

const rows: readonly FilterFields[] = [
  { name: 'web', state: ['Ready', 'healthy'], stack: 'shop', label: ['tier=web'], project: undefined },
  { name: 'api', state: ['Degraded 1/2', 'warning'], stack: 'Infra', label: [], project: undefined },
];
const nextOf = (text: string, all = rows) => suggest(text, all).map(({ next }) => next);

test.each([
  ['', ['name:', 'state:', 'stack:', 'label:']],
  ['st', ['state:', 'stack:']],
  ['web -ST', ['web -state:', 'web -stack:']],
  // Free text and quoted text get no suggestions.
  ['shop', []],
  ['"st', []],
  ['"a" st', ['"a" state:', '"a" stack:']],
  ['stack:', ['stack:Infra', 'stack:shop']],
  ['web -stack:S', ['web -stack:shop']],
  // The value is already complete.
  ['stack:shop', []],
  ['stack:shop,', ['stack:shop,Infra']],
  ['state:', ['state:healthy', 'state:Ready', 'state:warning']],
  ['label.tier=', ['label.tier=web']],
  ['nothing:', []],
])('completes %j as %j', (text, next) => {
  expect(nextOf(text)).toEqual(next);
});

test('lists prefix matches first, and at most eight values', () => {
  const many = Array.from({ length: 12 }, (_, index): FilterFields => ({ node: `n${String(index)}` }));
  expect(nextOf('node:', many)).toHaveLength(8);
  expect(nextOf('node:1', [...many, { node: '1st' }])).toEqual([
    'node:1st',
    'node:n1',
    'node:n10',
    'node:n11',
  ]);
});

test('suggests nothing without rows', () => {
  expect(suggest('st', [])).toEqual([]);
});
