import { expect, test } from 'vitest';

import type { Stack, StackSnapshot } from '@skep/model';

import { copiesOf } from './stack-copies.ts';

/** Deploys one file of each length, and returns the revisions whose copies are retained. */
function retainedRevisions(lengths: readonly (number | undefined)[]): (number | undefined)[] {
  let copies: StackSnapshot[] | undefined;
  lengths.forEach((length, index) => {
    const stack = copies === undefined ? undefined : ({ copies } as unknown as Stack);
    const packed = length === undefined ? {} : { packed: 'x'.repeat(length) };
    copies = copiesOf(stack, { revision: index + 1, ...packed });
  });
  return (copies ?? []).map(({ revision }) => revision);
}

test('retains the last ten revisions, fewer if they are large, and always the last two', () => {
  expect(retainedRevisions(Array.from({ length: 12 }, () => 10))).toEqual([12, 11, 10, 9, 8, 7, 6, 5, 4, 3]);
  expect(retainedRevisions([10, 30_000, 30_000, 30_000])).toEqual([4, 3]);
  expect(retainedRevisions([10, 100_000, 100_000])).toEqual([3, 2]);
  expect(retainedRevisions([10, undefined, 10])).toEqual([3, 1]);
});
