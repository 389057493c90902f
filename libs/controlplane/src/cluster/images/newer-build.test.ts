import { expect, test } from 'vitest';

import { parseImageName } from './image-name.ts';
import { newerBuild } from './newer-build.ts';
import { PULLED, aCopy } from './testing/copies.ts';

const pinned = aCopy('n1', 'a', { createdAtMs: 20 });

test.each([
  ['the same image', [pinned], []],
  ['a rebuild on the same node, even from the cache', [aCopy('n1', 'b', { createdAtMs: 10 })], ['n1']],
  ['a newer build on another node', [pinned, aCopy('n2', 'b', { createdAtMs: 30 })], ['n2']],
  ['an older build on another node', [pinned, aCopy('n2', 'b', { createdAtMs: 10 })], []],
  ['a build of unknown age', [pinned, aCopy('n2', 'b')], ['n2']],
  ['two builds', [aCopy('n2', 'b', { createdAtMs: 30 }), aCopy('n3', 'c', { createdAtMs: 40 })], ['n3']],
  ['an image from a registry', [aCopy('n2', 'b', PULLED)], []],
  ['another platform', [aCopy('n2', 'b', { platform: 'linux/arm64' })], []],
])('finds the nodes with a newer build when the tag is on %s', (_what, tagged, nodes) => {
  expect(newerBuild(parseImageName('app'), [pinned], tagged).map(({ nodeId }) => nodeId)).toEqual(nodes);
});
