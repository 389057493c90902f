import { expect, test } from 'vitest';

import { parseSignal } from './signals.ts';

test.each([
  ['SIGTERM', 15],
  ['term', 15],
  ['9', 9],
  ['RTMIN+3', 37],
  ['SIGRTMAX-1', 63],
])('parses %s', (text, number) => {
  expect(parseSignal(text)).toEqual({ ok: true, value: number });
});

test.each([['SIGNONSENSE'], ['0'], ['65'], ['RTMIN+31'], ['toString'], ['']])('rejects %j', (text) => {
  expect(parseSignal(text).ok).toBe(false);
});
