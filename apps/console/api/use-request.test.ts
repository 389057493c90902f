import { expect, test } from 'vitest';

import { currentData } from './use-request.ts';

test.each([
  ['a response', { data: 'plan', error: undefined, isLoading: false }, 'plan'],
  ['stale data while loading', { data: 'old', error: undefined, isLoading: true }, undefined],
  ['stale data after an error', { data: 'old', error: new Error('no'), isLoading: false }, undefined],
  ['the initial load', { data: undefined, error: undefined, isLoading: true }, undefined],
])('currentData of %s', (_name, result, expected) => {
  expect(currentData<string>(result)).toBe(expected);
});
