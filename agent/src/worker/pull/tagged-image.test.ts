import { expect, test, vi } from 'vitest';

import { ensureTaggedImage } from './tagged-image.ts';

function aStore(tags: string[]) {
  const fetch = vi.fn(() => Promise.resolve({ imageId: 'new' }));
  const tag = vi.fn(() => Promise.resolve());
  const images = {
    list: () => Promise.resolve([{ id: 'here', tags }]),
    inspect: () => Promise.resolve({ manifestDigest: 'sha256:m1' }),
    tag,
  } as unknown as Parameters<typeof ensureTaggedImage>[0];
  return { images, fetch, tag };
}

test('fetches a missing image by digest and tags it', async () => {
  const { images, fetch, tag } = aStore(['app:1']);
  await ensureTaggedImage(images, { image: 'app@sha256:m2', tag: 'app:1', fetch });
  expect(fetch).toHaveBeenCalledOnce();
  expect(tag.mock.calls).toEqual([['new', 'app:1']]);
});

test('does not fetch a local image, and tags it only if the tag is missing', async () => {
  const { images, fetch, tag } = aStore(['app:1']);
  await ensureTaggedImage(images, { image: 'app@sha256:m1', tag: 'app:1', fetch });
  expect(tag).not.toHaveBeenCalled();
  await ensureTaggedImage(images, { image: 'app@sha256:m1', tag: 'app:2', fetch });
  expect(tag.mock.calls).toEqual([['here', 'app:2']]);
  expect(fetch).not.toHaveBeenCalled();
});
