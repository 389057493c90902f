import { expect, test } from 'vitest';

import { newestTagsFirst } from './tag-order.ts';

test('sorts versions, variants and build numbers in descending order, then names', () => {
  const sorted =
    '2 v1.10.1 1.10.0 1.10 1.9.12 2.1-rc1 1.10-alpine 1.9-alpine 20260102 20251231 9a3f2c1 alpine latest'.split(
      ' ',
    );
  expect(newestTagsFirst(sorted.toSorted())).toEqual(sorted);
});
