import { expect, test } from 'vitest';

import { toProblem } from '@skep/contract';

import { isUnknownRoute, unknownRoute } from './unknown-route.ts';

const current = toProblem(unknownRoute(), { requestId: 'r' });

test.each([
  ['its code, whatever the message', { ...current, detail: 'reworded' }, true],
  [
    'the message of released versions',
    { detail: 'no such address; GET /api/v1/openapi.json lists them' },
    true,
  ],
  ['their message for internal routes', { detail: 'no such address' }, true],
  ['no object with these words in its name', { detail: 'service "no such address" not found' }, false],
])('an unknown route is recognised by %s', (_, problem, isUnknown) => {
  expect(isUnknownRoute(Buffer.from(JSON.stringify(problem)))).toBe(isUnknown);
});

test('followers of 0.2.0 still find their text in the error', () => {
  expect(current.detail).toContain('no such address');
});
