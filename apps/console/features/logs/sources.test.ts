import { expect, test } from 'vitest';

import { LogsSelect } from '@skep/contract';

import { isCut, isSpan, rangeOf, selectOf, type Chosen } from './sources.ts';

const known: Chosen = { services: ['shop_web', 'clock'], stacks: ['shop'], nodes: ['worker-1'] };
const none: Chosen = { services: [], stacks: [], nodes: [] };

test('selects only sources that exist', () => {
  expect(selectOf(none, known, true)).toBeUndefined();
  expect(selectOf({ ...none, services: ['gone'] }, known, true)).toBeUndefined();
  expect(selectOf({ ...none, services: ['gone', 'clock'], stacks: ['shop'] }, known, true)).toEqual({
    services: ['clock'],
    stacks: ['shop'],
  });
  expect(selectOf({ ...none, services: ['*'] }, known, true)).toEqual({ services: ['shop_web', 'clock'] });
});

test('sets `previous` for nodes only if ended tasks are requested', () => {
  expect(selectOf({ ...none, nodes: ['worker-1'] }, known, true)).toEqual({
    nodes: ['worker-1'],
    previous: true,
  });
  expect(selectOf({ ...none, nodes: ['worker-1'] }, known, false)).toEqual({ nodes: ['worker-1'] });
});

test('caps the names at the request limit and reports the truncation', () => {
  const many = Array.from({ length: 300 }, (_, index) => `s${String(index)}`);
  const all = { ...none, services: ['*'] };
  const select = selectOf(all, { ...known, services: many }, true);
  expect(LogsSelect.safeParse(select).success).toBe(true);
  expect(isCut(all, { ...known, services: many })).toBe(true);
  expect(isCut(all, { ...known, services: many.slice(0, 100) })).toBe(false);
  expect(isCut({ ...none, services: many }, known)).toBe(false);
});

test('builds a range from the tail, a relative span or two timestamps', () => {
  expect(rangeOf('live', undefined)).toEqual({ tail: 200 });
  expect(rangeOf('1h', undefined)).toMatchObject({ lastMs: 3_600_000 });
  expect(rangeOf('1h', { fromMs: 1, toMs: 2 })).toMatchObject({ sinceMs: 1, untilMs: 2 });
  expect([isSpan('24h'), isSpan('toString')]).toEqual([true, false]);
});
