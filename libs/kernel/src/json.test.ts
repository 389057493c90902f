import { expect, test } from 'vitest';

import { isRecord, tryParseJson } from './json.ts';

test('isRecord accepts objects, but not arrays, null or primitives', () => {
  expect([{}, [], null, 'text', undefined].filter(isRecord)).toEqual([{}]);
});

test('tryParseJson returns the value, or undefined for invalid JSON', () => {
  expect(['{"a":1}', 'null', '', '{'].map(tryParseJson)).toEqual([{ a: 1 }, null, undefined, undefined]);
});
