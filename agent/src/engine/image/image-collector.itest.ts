import { readdirSync } from 'node:fs';
import { Readable } from 'node:stream';

import { platformFromNodeArch } from '@skep/oci';
import { buildTar } from '@skep/oci/testing';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { EngineFixture } from '../testing/engine-fixture.ts';

let fixture: EngineFixture;
let percent = 0;

beforeEach(async () => {
  percent = 0;
  fixture = await EngineFixture.create({
    imageWatermarks: { highPercent: 90, lowPercent: 80, minAgeMs: 0 },
    measureDisk: () => Promise.resolve(percent),
  });
});

afterEach(async () => {
  expect(await fixture.destroy()).toEqual([]);
});

async function idsOf(): Promise<string[]> {
  return (await fixture.engine.images.list()).map((image) => image.id).sort();
}

/** Loads an image with a unique layer. An image whose layers are all pinned by a container is never collected. */
function load(name: string, content: string): Promise<string> {
  return fixture.loadBusybox(name, { files: [{ path: 'marker', type: 'file', content }] });
}

test('collects unused images above the high watermark, except those in use or with a local-only tag', async () => {
  const tagged = await load('kept:1', 'I=1');
  const used = await load('used:1', 'I=2');
  const dangling = await load('dangling:1', 'I=3');
  await load('dangling:1', 'I=4');
  const { id } = await fixture.engine.containers.create({ image: 'used:1', network: { mode: 'none' } });
  await load('used:1', 'I=5');
  const before = await idsOf();
  percent = 85;
  expect(await fixture.engine.collectImages()).toEqual([]);
  percent = 95;
  expect(await fixture.engine.collectImages()).toEqual([dangling]);
  expect(await idsOf()).toEqual(before.filter((each) => each !== dangling));
  expect(await fixture.engine.images.has(tagged)).toBe(true);
  await fixture.engine.containers.remove(id);
  expect(await fixture.engine.collectImages()).toEqual([used]);
});

test('collecting a built image frees its layers, which the build cache shares', async () => {
  const context = buildTar([{ path: 'Dockerfile', type: 'file', content: 'FROM scratch\nCOPY . /' }]);
  const { imageId } = await fixture.engine.builds.build({
    source: { kind: 'archive', archive: Readable.from([context]) },
  });
  percent = 95;
  expect(await fixture.engine.collectImages()).toEqual([imageId]);
  expect(readdirSync(`${fixture.root}/data/engine/l`)).toEqual([]);
});

test('never collects an image while a container is being created from it', async () => {
  percent = 95;
  for (let round = 0; round < 15; round += 1) {
    await load('racing:1', `I=${String(round)}`);
    await load('racing:1', `J=${String(round)}`);
    const dangling = (await fixture.engine.images.list()).find((image) => image.tags.length === 0);
    const [created] = await Promise.allSettled([
      fixture.engine.containers.create({
        image: dangling?.id ?? '',
        network: { mode: 'none' },
        cmd: ['true'],
      }),
      fixture.engine.collectImages(),
    ]);
    if (created.status === 'fulfilled') {
      await fixture.engine.containers.start(created.value.id);
      expect((await fixture.engine.containers.wait(created.value.id)).exitCode).toBe(0);
      await fixture.engine.containers.remove(created.value.id);
    } else {
      expect(String(created.reason)).toContain('No such image');
    }
  }
});

test('in a cluster, collects only spare local-only images and resolves them from other nodes', async () => {
  const { images, shared } = fixture.engine;
  const onlyCopy = await load('alone:1', 'I=1');
  const replicated = await load('spread:1', 'I=2');
  const { manifestDigest } = await images.inspect('alone:1');
  const requests: string[] = [];
  const resolved = { digest: manifestDigest, mediaType: '', sizeBytes: 1, platforms: [] };
  shared.join({
    spare: (imageIds) => {
      requests.push(...imageIds);
      return Promise.resolve(new Set([replicated]));
    },
    resolve: (reference) => {
      requests.push(reference);
      return Promise.resolve(resolved);
    },
    flushed: () => Promise.resolve(),
    pullFromPeers: (reference, _options, cause) => {
      requests.push(reference);
      return Promise.reject(cause instanceof Error ? cause : new Error());
    },
  });
  percent = 95;
  expect(await fixture.engine.collectImages()).toEqual([replicated]);
  expect(requests.splice(0).sort()).toEqual([onlyCopy, replicated].sort());

  // A service pins the image by digest, which also resolves on the node that built it.
  const pinned = `alone:1@${manifestDigest}`;
  const platforms = [
    { os: 'linux', architecture: platformFromNodeArch(process.arch).architecture, variant: '' },
  ];
  expect(await images.resolveDigest('alone:1', { isForAllNodes: true })).toMatchObject({
    digest: manifestDigest,
    platforms,
  });
  expect(await images.has(pinned)).toBe(true);
  await expect(images.remove(`other@${manifestDigest}`)).rejects.toThrow('No such image');
  expect(requests).toEqual([]);

  expect(await images.resolveDigest('spread:1', { isForAllNodes: true })).toEqual(resolved);
  await expect(images.pull('127.0.0.1:1/gone')).rejects.toThrow(/cannot reach the registry/);
  expect(requests).toEqual(['spread:1', '127.0.0.1:1/gone:latest']);
});
