import { expect, test } from 'vitest';

import { parseBlobRequest, parseRange } from './blob-request.ts';

const ENTIRE = { first: 0, last: 99, isPartial: false };
const DIGEST = `sha256:${'a'.repeat(64)}`;

test.each([
  ['GET', `/v2/app/blobs/${DIGEST}`, { isHead: false, kind: 'blobs', digest: DIGEST }],
  ['HEAD', `/v2/team/app/manifests/${DIGEST}`, { isHead: true, kind: 'manifests', digest: DIGEST }],
  ['GET', '/v2/app/manifests/latest', undefined],
  ['GET', `/v2/app/blobs/${DIGEST}?x=1`, undefined],
  ['GET', '/v2/app/blobs/sha256:../../../../etc/passwd', undefined],
  ['GET', '/v2/app/blobs/md5:abc', undefined],
  ['GET', '/v2/', undefined],
] as const)('parses %s %s', (method, url, expected) => {
  expect(parseBlobRequest(method, url)).toEqual(expected);
});

test.each([
  [undefined, ENTIRE],
  ['bytes=0-', { first: 0, last: 99, isPartial: true }],
  ['bytes=40-', { first: 40, last: 99, isPartial: true }],
  ['bytes=40-49', { first: 40, last: 49, isPartial: true }],
  ['bytes=40-4000', { first: 40, last: 99, isPartial: true }],
  ['bytes=-10', { first: 90, last: 99, isPartial: true }],
  ['bytes=-0', undefined],
  ['bytes=100-', undefined],
  ['bytes=50-40', ENTIRE],
  ['bytes=1-2,5-6', ENTIRE],
  ['lines=1-2', ENTIRE],
])('resolves the range %s of 100 bytes', (header, expected) => {
  expect(parseRange(header, 100)).toEqual(expected);
});
