import { expect, test } from 'vitest';

import { currentData } from './use-request.ts';

test.each([
  ['an answer', { data: 'plan', error: undefined, isLoading: false }, 'plan'],
  [
    'the answer before, while the next is awaited',
    { data: 'old', error: undefined, isLoading: true },
    undefined,
  ],
  [
    'the answer before, beside a refusal',
    { data: 'old', error: new Error('no'), isLoading: false },
    undefined,
  ],
  ['nothing yet', { data: undefined, error: undefined, isLoading: true }, undefined],
])('currentData of %s', (_name, result, expected) => {
  expect(currentData<string>(result)).toBe(expected);
});
