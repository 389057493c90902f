import { expect, test } from 'vitest';

import { objectIds } from './object-ids.ts';

test('generates unique IDs across refills of the random pool', () => {
  const [newId, another] = [objectIds(), objectIds()];
  const ids = Array.from({ length: 1000 }, (_, index) => (index % 2 === 0 ? newId() : another()));
  expect(new Set(ids).size).toBe(1000);
  expect(ids.every((id) => /^[0-9a-z]{25}$/.test(id))).toBe(true);
});
