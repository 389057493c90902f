import { expect, test } from 'vitest';

import { TipTurns } from './tip-turns.ts';

test('the first tip takes a rest of the pointer, the next one a short one, and one after a while takes it again', () => {
  const turns = new TipTurns();
  const close = () => undefined;
  expect(turns.delayMs(0)).toBe(350);
  turns.begin(close);
  expect(turns.delayMs(1_000)).toBe(100);
  turns.end(close, 1_000);
  expect(turns.delayMs(1_199)).toBe(100);
  expect(turns.delayMs(1_200)).toBe(350);
});

test('a tip that begins closes the one before, whose end then changes nothing', () => {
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
