import { expect, test } from 'vitest';

import { hasAddedSources } from './selection.ts';

test('detects only added names', () => {
  const before = { services: ['a', 'b'], nodes: ['n'] };
  expect(hasAddedSources(before, before)).toBe(false);
  expect(hasAddedSources({ services: ['b'] }, before)).toBe(false);
  expect(hasAddedSources({ services: ['b', 'c'] }, before)).toBe(true);
  expect(hasAddedSources({ stacks: ['a'] }, before)).toBe(true);
  expect(hasAddedSources({ tasks: ['t'] }, {})).toBe(true);
});
