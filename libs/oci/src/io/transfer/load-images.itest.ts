import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { MEDIA_TYPES } from '../../core/media-types.ts';
import { buildArchive, buildImage, buildTar, type BuiltImage } from '../../testing/image-builder.ts';
import { ImageStore } from '../store/image-store.ts';
import { loadImages, type LoadRequest, type LoadedImage } from './load-images.ts';

/* Loading must terminate on archives with cyclic or nested indexes. */

const platform = { os: 'linux', architecture: 'amd64' };
const image = buildImage({ layers: [[{ path: 'file', type: 'file', content: 'x' }]] });
/** Returns a digest that does not match its blob. */
const fakeDigest = (n: number): string => `sha256:${String(n).repeat(64)}`;

let root: string;
let store: ImageStore;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'skep-load-'));
  store = await ImageStore.open(join(root, 'store'));
});

afterEach(async () => {
  await store.close();
  await rm(root, { recursive: true, force: true });
});

function indexOf(digest: string, mediaType: string = MEDIA_TYPES.ociIndex): string {
  return JSON.stringify({
    schemaVersion: 2,
    mediaType: MEDIA_TYPES.ociIndex,
    manifests: [{ mediaType, digest, size: 1 }],
  });
}

/** Loads an OCI layout whose index refers to the first blob. */
function load(
  blobs: Readonly<Record<string, string | Buffer>>,
  options: Partial<LoadRequest> = {},
): Promise<readonly LoadedImage[]> {
  const files = Object.entries(blobs).map(([digest, content]) => ({
    path: `blobs/${digest.replace(':', '/')}`,
    type: 'file' as const,
    content,
  }));
  const index = { path: 'index.json', type: 'file' as const, content: indexOf(Object.keys(blobs)[0] ?? '') };
  const archive = Readable.from([buildTar([index, ...files])]);
  return loadImages({ store, archive, scratchRoot: root, platform, ...options });
}

test.each([
  ['itself', { [fakeDigest(1)]: indexOf(fakeDigest(1)) }],
  ['its parent', { [fakeDigest(1)]: indexOf(fakeDigest(2)), [fakeDigest(2)]: indexOf(fakeDigest(1)) }],
])('rejects an index that refers to %s', async (_which, blobs) => {
  await expect(load(blobs)).rejects.toMatchObject({ code: 'invalid_argument' });
});

test('an image keeps the repository of a tag that it has lost, also after a restart', async () => {
  const newer = buildImage({ layers: [[{ path: 'file', type: 'file', content: 'y' }]] });
  for (const each of [image, newer]) {
    const archive = Readable.from([buildArchive(each, ['registry.test:5000/app:1'])]);
    await loadImages({ store, archive, scratchRoot: root, platform });
  }
  await store.close();
  store = await ImageStore.open(join(root, 'store'));
  expect(store.findManifest(image.manifestDigest)?.repositories).toEqual(['registry.test:5000/app']);
});

describe('a multi-platform archive', () => {
  const layers = [[{ path: 'file', type: 'file' as const, content: 'x' }]];
  const [amd64, arm64] = ['amd64', 'arm64'].map((architecture) =>
    buildImage({ layers, config: { os: 'linux', architecture } }),
  ) as [BuiltImage, BuiltImage];
  const variants = JSON.stringify({
    schemaVersion: 2,
    mediaType: MEDIA_TYPES.ociIndex,
    manifests: [amd64, arm64].map(({ manifestDigest: digest }, index) => ({
      mediaType: MEDIA_TYPES.ociManifest,
      digest,
      size: 1,
      platform: { os: 'linux', architecture: index === 0 ? 'amd64' : 'arm64' },
    })),
  });
  const blobs = { [fakeDigest(1)]: variants, ...Object.fromEntries([...amd64.blobs, ...arm64.blobs]) };

  test.each([
    ['arm64', arm64],
    ['amd64', amd64],
  ])('loads the image for %s', async (architecture, expected) => {
    const loaded = await load(blobs, { platform: { os: 'linux', architecture }, isPlatformRequired: true });
    expect(loaded.map((each) => each.image.id)).toEqual([expected.imageId]);
  });

  test('rejects a single-platform archive for another platform', async () => {
    const options = { platform: { os: 'linux', architecture: 'arm64' }, isPlatformRequired: true };
    const request = { store, scratchRoot: root, ...options };
    const archive = (image: BuiltImage): Readable => Readable.from([buildArchive(image, ['box:1'])]);
    await expect(loadImages({ ...request, archive: archive(amd64) })).rejects.toMatchObject({
      code: 'not_found',
      message: 'the archive has no image for linux/arm64',
    });
    expect(await loadImages({ ...request, archive: archive(arm64) })).toHaveLength(1);
  });
});

test('follows a nested index to the image', async () => {
  const blobs = {
    [fakeDigest(1)]: indexOf(fakeDigest(2)),
    [fakeDigest(2)]: indexOf(image.manifestDigest, MEDIA_TYPES.ociManifest),
    ...Object.fromEntries(image.blobs),
  };
  const [loaded] = await load(blobs);
  expect(loaded?.image.id).toBe(image.imageId);
});
