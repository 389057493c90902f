import { expect, test } from 'vitest';

import { toProblem } from '@skep/contract';

import { isUnknownRoute, unknownRoute } from './unknown-route.ts';

const current = toProblem(unknownRoute(), { requestId: 'r' });

test.each([
  ['its code, whatever the message', { ...current, detail: 'reworded' }, true],
  ['no object with these words in its name', { detail: 'service "unknown API route" not found' }, false],
])('an unknown route is recognised by %s', (_, problem, isUnknown) => {
  expect(isUnknownRoute(Buffer.from(JSON.stringify(problem)))).toBe(isUnknown);
});
