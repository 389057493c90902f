import { expect, test } from 'vitest';

import { ambiguousTags, exactImage, type ImagesOfNode } from './image-resolution.ts';

const imageOf = (id: string, part: object) => ({
  ...{ id: `sha256:${id}`, manifest: `sha256:m-${id}`, tags: ['app:latest'], digests: [], createdAtMs: 1 },
  ...{ layers: [], architecture: 'amd64', os: 'linux', labels: {}, usedBy: [] },
  ...part,
});
const on = (node: string, ...response: ImagesOfNode['response']): ImagesOfNode => ({
  at: { nodeId: node, node },
  response,
});
const DIGEST = { digests: ['other@sha256:x', 'app@sha256:index'] };

test('resolves a registry image to its index digest across platforms', () => {
  const found = [on('a', imageOf('1', DIGEST)), on('b', imageOf('2', { ...DIGEST, architecture: 'arm64' }))];
  expect(exactImage('docker.io/library/app', found)).toEqual({
    image: 'app@sha256:index',
    tag: 'app:latest',
  });
  expect(ambiguousTags(found)).toEqual(new Set());
});

test('lists builds for different platforms as unambiguous, but requires a source node', () => {
  const found = [on('a', imageOf('1', {})), on('b', imageOf('2', { architecture: 'arm64' }))];
  expect(ambiguousTags(found)).toEqual(new Set());
  expect(() => exactImage('app', found)).toThrow(/1 on a; 2 on b\. Select the source node/);
});

test('returns a reference with a digest without a tag', () => {
  expect(exactImage('app:1@sha256:index', [on('a', imageOf('1', DIGEST))])).toEqual({
    image: 'app@sha256:index',
  });
  expect(exactImage('app@sha256:m-1', [on('a', imageOf('1', {}))])).toEqual({ image: 'app@sha256:m-1' });
});

test('cannot share a local image without a manifest', () => {
  const old = on('a', imageOf('1', { manifest: undefined }));
  expect(() => exactImage('app', [old])).toThrow('app:latest on a has no digest');
  expect(exactImage('app', [old, on('b', imageOf('1', {}))])).toMatchObject({ image: 'app@sha256:m-1' });
});

test('keeps the error message short for many conflicting nodes', () => {
  const found = Array.from({ length: 40 }, (_, at) => on(`node-${String(at)}`, imageOf(String(at), {})));
  expect(ambiguousTags(found)).toEqual(new Set(['app:latest']));
  expect(() => exactImage('app', found)).toThrow(/: 0 on node-0; .*; 4 on node-4; 35 more\. Select/);
  expect(() => exactImage('app', [on('a')])).toThrow('a has no app:latest');
});
