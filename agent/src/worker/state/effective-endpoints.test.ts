import type { WireEndpoint } from '@skep/wire';
import { expect, test } from 'vitest';

import { effectiveEndpoints } from './effective-endpoints.ts';

function lostBeside(other: Partial<WireEndpoint>) {
  const lost = { serviceId: 'db', isServing: false, isLost: true, aliases: ['primary'] };
  const [result] = effectiveEndpoints(
    new Map([lost, other].map((each, i) => [String(i), each as WireEndpoint])),
  );
  return [result?.isServing, result?.aliases];
}

test('a lost task keeps its traffic and names until another task of its service serves', () => {
  expect(lostBeside({ serviceId: 'web', isServing: true })).toEqual([true, ['primary']]);
  expect(lostBeside({ serviceId: 'db', isServing: false })).toEqual([true, ['primary']]);
  expect(lostBeside({ serviceId: 'db', isServing: true })).toEqual([false, undefined]);
});
