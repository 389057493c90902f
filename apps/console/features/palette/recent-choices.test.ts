import { expect, test } from 'vitest';

import { recentFirst, withChoice } from './recent-choices.ts';

test('puts recent choices first, without duplicates', () => {
  const recent = ['map', 'logs', 'map', 'gone'].reduce<readonly string[]>(withChoice, []);
  expect(recent).toEqual(['gone', 'map', 'logs']);
  const items = ['overview', 'logs', 'nodes', 'map'].map((key) => ({ key }));
  expect(recentFirst(items, recent).map(({ key }) => key)).toEqual(['map', 'logs', 'overview', 'nodes']);
});

test('keeps only the last four choices', () => {
  expect(['1', '2', '3', '4', '5'].reduce<readonly string[]>(withChoice, [])).toEqual(['5', '4', '3', '2']);
});
