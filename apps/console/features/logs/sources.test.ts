import { expect, test } from 'vitest';

import { LogsSelect } from '@skep/contract';

import { isTruncated, selectOf, type Sources } from './sources.ts';

const available: Sources = { services: ['shop_web', 'clock'], stacks: ['shop'], nodes: ['worker-1'] };
const none: Sources = { services: [], stacks: [], nodes: [] };

test('selects only sources that exist', () => {
  expect(selectOf(none, available, true)).toBeUndefined();
  expect(selectOf({ ...none, services: ['gone'] }, available, true)).toBeUndefined();
  expect(selectOf({ ...none, services: ['gone', 'clock'], stacks: ['shop'] }, available, true)).toEqual({
    services: ['clock'],
    stacks: ['shop'],
  });
  expect(selectOf({ ...none, services: ['*'] }, available, true)).toEqual({
    services: ['shop_web', 'clock'],
  });
});

test('sets `previous` for nodes only if ended tasks are requested', () => {
  expect(selectOf({ ...none, nodes: ['worker-1'] }, available, true)).toEqual({
    nodes: ['worker-1'],
    previous: true,
  });
  expect(selectOf({ ...none, nodes: ['worker-1'] }, available, false)).toEqual({ nodes: ['worker-1'] });
});

test('caps the names at the request limit and reports the truncation', () => {
  const many = Array.from({ length: 300 }, (_, index) => `s${String(index)}`);
  const all = { ...none, services: ['*'] };
  const select = selectOf(all, { ...available, services: many }, true);
  expect(LogsSelect.safeParse(select).success).toBe(true);
  expect(isTruncated(all, { ...available, services: many })).toBe(true);
  expect(isTruncated(all, { ...available, services: many.slice(0, 100) })).toBe(false);
  expect(isTruncated({ ...none, services: many }, available)).toBe(false);
});
