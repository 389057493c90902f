import { expect, test } from 'vitest';

import { followPages } from './all-pages.ts';
import { createClient } from './client.ts';

test('the client requests every page with the same filters and headers', async () => {
  const requests: unknown[] = [];
  const client = createClient(({ path, headers }) => {
    requests.push([path, headers['x-test']]);
    const next = path.includes('cursor') ? undefined : 'c';
    return Promise.resolve({ status: 200, body: JSON.stringify({ items: [], rev: 1, next }) });
  });
  await client.call('listTasks', { query: { stack: 'shop' }, headers: { 'x-test': '1' } });
  expect(requests).toEqual([
    ['/api/v1/tasks?stack=shop', '1'],
    ['/api/v1/tasks?stack=shop&cursor=c', '1'],
  ]);
});

test('merges the items and the missing nodes of all pages', async () => {
  const pages = [
    { items: [1], rev: 1, missing: [{ id: 'a' }], next: '1' },
    { items: [2], rev: 2, missing: [{ id: 'a' }, { id: 'b' }], next: '2' },
    { items: [3], rev: 3, missing: [] },
  ];
  expect(
    await followPages('listImages', {}, ({ cursor = '0' }) => Promise.resolve(pages[Number(cursor)])),
  ).toEqual({ items: [1, 2, 3], rev: 1, missing: [{ id: 'a' }, { id: 'b' }] });
});

const endless = () => Promise.resolve({ items: [1], next: 'c' });

test.each([
  ['listTasks', { limit: 1 }],
  ['listTasks', { cursor: 'b' }],
  ['listAudit', {}],
  ['listEvents', {}],
])('%s with %j returns one page', async (operation, query) => {
  expect(await followPages(operation, query, endless)).toEqual({ items: [1], next: 'c' });
});

test('fails if the cursor does not advance', async () => {
  await expect(followPages('listTasks', {}, endless)).rejects.toThrow('did not return the next page');
});
