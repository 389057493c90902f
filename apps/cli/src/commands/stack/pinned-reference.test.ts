import { expect, test } from 'vitest';

import { pinnedReference, type HostImage } from './pinned-reference.ts';

const image: HostImage = { id: 'sha256:new', manifest: 'sha256:m', digests: ['other@sha256:x'] };
const OLD: HostImage = { ...image, id: 'sha256:old' };

test.each<[string, Partial<HostImage>, Readonly<Record<string, HostImage>>, string]>([
  ['pins the local manifest', {}, {}, 'host:5000/shop:1@sha256:m'],
  [
    'prefers the digest of a registry',
    { digests: ['host:5000/shop@sha256:r'] },
    {},
    'host:5000/shop:1@sha256:r',
  ],
  ['keeps the deployed reference to the same image', {}, { before: image }, 'before'],
  ['replaces the reference to another image', {}, { before: OLD }, 'host:5000/shop:1@sha256:m'],
])('%s', async (_name, overrides, images, reference) => {
  const find = (name: string) => Promise.resolve(images[name]);
  expect(
    await pinnedReference('host:5000/shop:1', { image: { ...image, ...overrides }, present: 'before' }, find),
  ).toBe(reference);
});

test('returns no reference when the engine reports no digest', async () => {
  const old = { image: { ...image, manifest: undefined }, present: undefined };
  expect(await pinnedReference('shop', old, () => Promise.resolve(undefined))).toBeUndefined();
});
