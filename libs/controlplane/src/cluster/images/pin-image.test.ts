import { expect, test } from 'vitest';

import { fullTag, parseImageName } from './image-name.ts';
import { manifestToPin, withDigest } from './pin-image.ts';
import { PULLED, aCopy } from './testing/copies.ts';

test.each([
  ['app', 'docker.io/library/app:latest', 'app:latest@sha256:m'],
  ['app:1', 'docker.io/library/app:1', 'app:1@sha256:m'],
  ['team/app:latest', 'docker.io/team/app:latest', 'team/app:latest@sha256:m'],
  ['localhost:5000/app', 'localhost:5000/app:latest', 'localhost:5000/app:latest@sha256:m'],
])('normalizes %s to %s, and pins it as %s', (text, full, pinned) => {
  const name = parseImageName(text);
  expect(fullTag(name)).toBe(full);
  expect(withDigest(name, 'sha256:m')).toBe(pinned);
});

test('parses a digest with and without a tag', () => {
  expect(parseImageName('app:1@sha256:m')).toMatchObject({ tag: '1', digest: 'sha256:m' });
  expect(parseImageName('app@sha256:m').tag).toBeUndefined();
});

const ARM = { platform: 'linux/arm64/v8' };

test.each([
  ['nobody', [], undefined],
  ['nodes alone', [aCopy('n1', 'a'), aCopy('n2', 'a')], 'sha256:m-a'],
  ['a registry too', [aCopy('n1', 'a'), aCopy('n2', 'b', PULLED)], undefined],
  [
    'another registry name',
    [aCopy('n1', 'a', { digests: ['docker.io/library/base@sha256:x'] })],
    'sha256:m-a',
  ],
  ['each platform for itself', [aCopy('n1', 'a'), aCopy('n2', 'b', ARM)], undefined],
  [
    'nodes that packed it in two ways',
    [aCopy('n1', 'a', { manifest: 'sha256:z' }), aCopy('n2', 'a'), aCopy('n3', 'a')],
    'sha256:m-a',
  ],
])('resolves a name that exists on %s', (_who, copies, manifest) => {
  expect(manifestToPin(parseImageName('app'), copies, (id) => id)).toBe(manifest);
});

test('rejects an ambiguous name with the images of each node and a remedy', () => {
  const copies = [aCopy('n2', 'aaaaaaaaaaaaaaaa'), aCopy('n1', 'aaaaaaaaaaaaaaaa'), aCopy('n3', 'b')];
  const title = (id: string): string => `host-${id}`;
  expect(() => manifestToPin(parseImageName('app'), copies, title)).toThrow(
    'app refers to different images on different nodes: aaaaaaaaaaaa on host-n1, host-n2; b on host-n3; ' +
      'specify the image by digest, or copy the correct one to all nodes: swarm image push --from NODE --all-nodes app',
  );
});
