import { expect, test } from 'vitest';

import { parseBlobRequest, parseRange } from './blob-request.ts';

const DIGEST = `sha256:${'a'.repeat(64)}`;

test.each([
  ['GET', `/v2/app/blobs/${DIGEST}`, { isHead: false, kind: 'blobs', digest: DIGEST }],
  ['HEAD', `/v2/team/app/manifests/${DIGEST}`, { isHead: true, kind: 'manifests', digest: DIGEST }],
  ['PUT', `/v2/app/manifests/${DIGEST}`, 405],
  ['GET', '/v2/app/manifests/latest', 404],
  ['GET', `/v2/app/blobs/${DIGEST}?x=1`, 404],
  ['GET', '/v2/app/blobs/sha256:../../../../etc/passwd', 404],
  ['GET', '/v2/app/blobs/md5:abc', 404],
  ['GET', '/v2/', 404],
])('parses %s %s', (method, url, expected) => {
  expect(parseBlobRequest(method, url)).toEqual(expected);
});

test.each([
  [undefined, undefined],
  ['bytes=0-', { first: 0, last: 99 }],
  ['bytes=40-', { first: 40, last: 99 }],
  ['bytes=40-49', { first: 40, last: 49 }],
  ['bytes=40-4000', { first: 40, last: 99 }],
  ['bytes=-10', { first: 90, last: 99 }],
  ['bytes=-0', 'none'],
  ['bytes=100-', 'none'],
  ['bytes=50-40', undefined],
  ['bytes=1-2,5-6', undefined],
  ['lines=1-2', undefined],
])('resolves the range %s of 100 bytes', (header, expected) => {
  expect(parseRange(header, 100)).toEqual(expected);
});
