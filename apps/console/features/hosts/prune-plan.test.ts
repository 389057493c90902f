import { expect, test } from 'vitest';

import type { PruneItem } from '@skep/contract';

import { groupPlan, toBatches } from './prune-plan.ts';

const item = (kind: PruneItem['kind'], id: string, freesBytes?: number): PruneItem => ({
  kind,
  nodeId: 'n',
  node: 'n',
  id,
  name: id,
  ...(freesBytes === undefined ? {} : { freesBytes }),
});

test('groups a plan by kind, largest items first', () => {
  const groups = groupPlan([item('volume', 'v', 1), item('image', 'small', 2), item('image', 'large', 5)]);
  expect(groups.map(({ kind, items, freesBytes }) => [kind, items.map(({ id }) => id), freesBytes])).toEqual([
    ['image', ['large', 'small'], 7],
    ['volume', ['v'], 1],
  ]);
});

test('removes containers before images, in batches within the request limit', () => {
  const images = Array.from({ length: 1000 }, (_, at) => item('image', String(at)));
  const requests = toBatches([...images, item('container', 'c')]);
  expect(requests.map(({ length }) => length)).toEqual([1000, 1]);
  expect(requests[0]?.[0]?.id).toBe('c');
  expect(toBatches([])).toEqual([]);
});
