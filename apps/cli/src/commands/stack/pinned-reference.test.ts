import { expect, test } from 'vitest';

import { pinnedReference, type HostImage } from './pinned-reference.ts';

const image: HostImage = { id: 'sha256:new', manifest: 'sha256:m', digests: ['other@sha256:x'] };
const OLD: HostImage = { ...image, id: 'sha256:old' };

test.each<[string, Partial<HostImage>, Readonly<Record<string, HostImage>>, string]>([
  ['by the manifest of this host', {}, {}, 'host:5000/shop:1@sha256:m'],
  [
    'by the digest that a registry has',
    { digests: ['host:5000/shop@sha256:r'] },
    {},
    'host:5000/shop:1@sha256:r',
  ],
  ['as before, while that is the same image', {}, { before: image }, 'before'],
  ['not as before, once it is another', {}, { before: OLD }, 'host:5000/shop:1@sha256:m'],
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
