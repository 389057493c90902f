import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';

import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { Prng } from '@skep/kernel';
import { testSize } from '@skep/kernel/testing';

import { buildArchive, buildImage } from '../../testing/image-builder.ts';
import { ImageStore } from '../store/image-store.ts';
import { loadImages } from './load-images.ts';
import { pullImage } from './pull-image.ts';

const ROUNDS = 10;
const PLATFORM = { os: 'linux', architecture: 'amd64' };

let root: string;
let store: ImageStore;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'skep-collect-'));
  store = await ImageStore.open(join(root, 'store'));
});

afterEach(async () => {
  await store.close();
  await rm(root, { recursive: true, force: true });
});

/** Images whose names have a common prefix share layers. */
async function load(name: string): Promise<string> {
  const layers = Array.from({ length: name.length }, (_, index) => {
    const prefix = name.slice(0, index + 1);
    return [{ path: `file-${prefix}`, type: 'file', content: prefix.repeat(100) } as const];
  });
  const archive = buildArchive(buildImage({ layers }), [`${name}:1`]);
  const [loaded] = await loadImages({
    store,
    archive: Readable.from([archive]),
    scratchRoot: root,
    platform: PLATFORM,
  });
  return loaded?.image.id ?? '';
}

async function pull(name: string): Promise<string> {
  const {
    blobs,
    manifestDigest: digest,
    manifestMediaType: mediaType,
  } = buildImage({ layers: [[{ path: name, type: 'file', content: name }]] });
  const { image } = await pullImage({
    store,
    reference: { domain: 'registry.test', path: name, digest },
    platform: PLATFORM,
    client: {
      findDigest: () => Promise.resolve(digest),
      getManifest: () => Promise.resolve({ bytes: blobs.get(digest)!, digest, mediaType }),
      openBlob: (blob) => Promise.resolve(Readable.from([blobs.get(blob)])),
    },
  });
  return image.id;
}

async function expectIntact(imageId: string): Promise<void> {
  const image = store.get(imageId);
  expect(store.layersOf(image).filter((layer) => !existsSync(store.layers.directory(layer)))).toEqual([]);
  for (const digest of [
    image.manifestDigest,
    image.id,
    ...image.manifest.layers.map((layer) => layer.digest),
  ]) {
    expect(await store.content.verify(digest), digest).toBe(true);
  }
}

test.each([
  ['pulled', pull],
  ['loaded', load],
])('keeps an image intact that is %s during continuous garbage collection', async (_name, obtain) => {
  const obtained = obtain('abc');
  while (!(await Promise.race([obtained.then(() => true), setImmediate(false)]))) {
    await store.collect();
  }
  await expectIntact(await obtained);
});

test('keeps an image intact that is removed while it gets another name', async () => {
  const { id, manifestDigest } = store.get(await load('abc'));
  const flush: PromiseWithResolvers<void> = Promise.withResolvers();
  vi.spyOn(store.layers, 'flush').mockReturnValueOnce(flush.promise);
  const added = store.add({
    manifestDigest,
    references: [{ name: 'docker.io/library/other:1', digest: manifestDigest }],
  });
  await store.remove(id);
  flush.resolve();
  await added;
  await expectIntact(id);
});

test('keeps images intact that are loaded while others are removed', async () => {
  const seed = Number(process.env['SKEP_SEED'] ?? testSize({ gate: 1, soak: Date.now() % 1_000_000 }));
  const random = new Prng(seed);
  const names = ['aaa', 'aab', 'abb', 'baa', 'bab'];
  for (let round = 0; round < ROUNDS; round += 1) {
    const work = names.map(async (name) => {
      const image = store.find(`${name}:1`);
      if (image !== undefined && random.chance(0.5)) {
        await store.remove(image.id);
      } else {
        await load(name);
      }
    });
    await Promise.all(work);
    for (const image of store.list()) {
      const where = `seed ${String(seed)}, round ${String(round)}, ${image.id}`;
      const layers = store.layersOf(image);
      expect(
        layers.every((layer) => existsSync(store.layers.directory(layer))),
        where,
      ).toBe(true);
      for (const { digest } of [...image.manifest.layers, image.manifest.config]) {
        expect(await store.content.verify(digest), `${where}: ${digest}`).toBe(true);
      }
    }
  }
  for (const image of store.list()) {
    await store.remove(image.id);
  }
  expect([store.layers.list(), await store.content.list()]).toEqual([[], []]);
});
