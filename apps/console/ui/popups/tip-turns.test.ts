import { expect, test } from 'vitest';

import { TipTurns } from './tip-turns.ts';

test('uses the short delay while a tooltip is open and just after it closes', () => {
  const turns = new TipTurns();
  const close = () => undefined;
  expect(turns.delayMs(0)).toBe(350);
  turns.begin(close);
  expect(turns.delayMs(1_000)).toBe(100);
  turns.end(close, 1_000);
  expect(turns.delayMs(1_199)).toBe(100);
  expect(turns.delayMs(1_200)).toBe(350);
});

test('opening a tooltip closes the previous one, whose end is then ignored', () => {
  const turns = new TipTurns();
  const closed: string[] = [];
  const first = () => {
    closed.push('first');
    turns.end(first, 10);
  };
  const second = () => closed.push('second');
  turns.begin(first);
  turns.begin(first);
  expect(closed).toEqual([]);
  turns.begin(second);
  expect(closed).toEqual(['first']);
  expect(turns.delayMs(10_000)).toBe(100);
});
