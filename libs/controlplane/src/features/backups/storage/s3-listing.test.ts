import { expect, test } from 'vitest';

import { listAllKeys } from './s3-listing.ts';

const page = (keys: readonly string[], token?: string): string =>
  `<ListBucketResult><IsTruncated>${String(token !== undefined)}</IsTruncated>` +
  (token === undefined ? '' : `<NextContinuationToken>${token}</NextContinuationToken>`) +
  `${keys.map((key) => `<Contents><Key>${key}</Key></Contents>`).join('')}</ListBucketResult>\n`;

test('follows continuation tokens past empty pages, and decodes entities', async () => {
  const pages = new Map([
    [undefined, page(['a'], '1&amp;&#43;&#x3D;')],
    ['1&+=', page([], '2')],
    ['2', page(['b&lt;'])],
  ]);
  expect(await listAllKeys('bucket b', (token) => Promise.resolve(pages.get(token)!))).toEqual(['a', 'b<']);
});

test.each<[string, (count: number) => string, RegExp]>([
  ['an HTML page', () => '<html>Welcome</html>', /not a complete page/],
  ['a page that is cut off', () => page(['a', 'b']).slice(0, -40), /not a complete page/],
  ['a page without IsTruncated', () => '<ListBucketResult></ListBucketResult>', /not a complete page/],
  ['a truncated page without a token', () => page(['a'], ''), /no new continuation token/],
  ['a cycle of tokens', (count) => page([], String(count % 3)), /no new continuation token/],
  ['a repeated page', (count) => page(['a'], String(count)), /repeated a page/],
  ['endless empty pages', (count) => page([], String(count)), /10000 empty pages/],
])('rejects %s', async (_title, pageAt, message) => {
  let count = 0;
  await expect(listAllKeys('bucket b', () => Promise.resolve(pageAt(count++)))).rejects.toThrow(message);
});
