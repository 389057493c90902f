import { expect, test } from 'vitest';

import { chosenRevision } from './versions.ts';

const versions = [
  { number: 3, revision: 90 },
  { number: 2, revision: 57 },
  { number: 1, revision: 3 },
];

test('a version is named by its number or its long form', () => {
  expect([1, 2, 57, 90].map((wanted) => chosenRevision(versions, wanted))).toEqual([3, 57, 57, 90]);
});

test('what the history does not know is left to the manager, older managers give no numbers', () => {
  expect(chosenRevision(versions, 4)).toBe(4);
  expect(chosenRevision([{ revision: 57 }], 57)).toBe(57);
});

test('a number that is also the long form of another version is refused with both ways to write it', () => {
  expect(() => chosenRevision(versions, 3)).toThrow('use 90 for revision number 3, or 1 for revision ID 3');
});
