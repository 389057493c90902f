import { expect, test } from 'vitest';

import { allPages } from './all-pages.ts';

test('follows the cursor to the last page', async () => {
  const requests: unknown[] = [];
  const items = await allPages((paging) => {
    requests.push(paging);
    return Promise.resolve(paging.cursor === undefined ? { items: [1, 2], next: 'c' } : { items: [3] });
  });
  expect(items).toEqual([1, 2, 3]);
  expect(requests).toEqual([{ limit: 10_000 }, { limit: 10_000, cursor: 'c' }]);
});
