import { expect, test } from 'vitest';

import { resolveRevision } from './revisions.ts';

const revisions = [
  { number: 3, revision: 90 },
  { number: 2, revision: 57 },
  { number: 1, revision: 3 },
];

test('resolves a revision by its number or its ID', () => {
  expect([1, 2, 57, 90].map((requested) => resolveRevision(revisions, requested))).toEqual([3, 57, 57, 90]);
});

test('passes an unknown revision through, and accepts older managers without numbers', () => {
  expect(resolveRevision(revisions, 4)).toBe(4);
  expect(resolveRevision([{ revision: 57 }], 57)).toBe(57);
});

test('rejects a number that is also the ID of another revision, and shows both alternatives', () => {
  expect(() => resolveRevision(revisions, 3)).toThrow('use 90 for revision number 3, or 1 for revision ID 3');
});
