import { expect, test } from 'vitest';

import { hasMore } from './selection.ts';

test('detects only added names', () => {
  const before = { services: ['a', 'b'], nodes: ['n'] };
  expect(hasMore(before, before)).toBe(false);
  expect(hasMore({ services: ['b'] }, before)).toBe(false);
  expect(hasMore({ services: ['b', 'c'] }, before)).toBe(true);
  expect(hasMore({ stacks: ['a'] }, before)).toBe(true);
  expect(hasMore({ tasks: ['t'] }, {})).toBe(true);
});
