import { readdirSync } from 'node:fs';
import { Readable } from 'node:stream';

import { platformFromNodeArch } from '@skep/oci';
import { buildTar } from '@skep/oci/testing';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';

import type { BuildRequest } from '../api/build-api.ts';
import type { ImageNeeds } from '../api/shared-images.ts';
import { EngineFixture } from '../testing/engine-fixture.ts';

let fixture: EngineFixture;
let percent = 0;
let isMember = false;

beforeEach(async () => {
  percent = 0;
  isMember = false;
  fixture = await EngineFixture.create({
    imageGc: { minAgeMs: 0 },
    isSwarmMember: () => isMember,
    measureDisk: () => Promise.resolve(percent),
  });
});

afterEach(async () => {
  expect(await fixture.destroy()).toEqual([]);
});

async function idsOf(): Promise<string[]> {
  return (await fixture.engine.images.list()).map((image) => image.id).sort();
}

/** Loads an image with a unique layer. */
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

async function build(dockerfile: string, request: Partial<BuildRequest> = {}): Promise<string> {
  const context = buildTar([{ path: 'Dockerfile', type: 'file', content: dockerfile }]);
  const source = { kind: 'archive', archive: Readable.from([context]) } as const;
  return (await fixture.engine.builds.build({ source, ...request })).imageId;
}

/** Joins a cluster whose leader responds with `respond`. */
function joinCluster(respond: (ids: ReadonlySet<string>) => Promise<ImageNeeds | undefined>): void {
  fixture.engine.shared.join({
    needs: (ids) => respond(new Set(ids)),
    resolve: () => Promise.resolve(undefined),
    flushed: () => Promise.resolve(),
    pullFromPeers: () => Promise.reject(new Error('no peers')),
  });
}

const needsNone = (ids: ReadonlySet<string>): Promise<ImageNeeds> =>
  Promise.resolve({ spare: new Set(), unneeded: ids, superseded: new Set() });

function passDays(days: number): void {
  vi.setSystemTime(Date.now() + days * 86_400_000);
  onTestFinished(() => void vi.useRealTimers());
}

test('collecting a built image frees its layers, which the build cache shares', async () => {
  const imageId = await build('FROM scratch\nCOPY . /', { tags: ['web'], deployedImages: [] });
  joinCluster(needsNone);
  passDays(2);
  percent = 95;
  expect(await fixture.engine.collectImages()).toEqual([imageId]);
  expect(readdirSync(`${fixture.root}/data/engine/l`)).toEqual([]);
});

test('a member of a swarm removes no image until the leader responds', async () => {
  const previous = await load('web:1', 'I=1');
  await load('web:1', 'I=2');
  percent = 95;
  isMember = true;
  expect(await fixture.engine.collectImages()).toEqual([]);
  expect(await fixture.engine.images.lastCopies([previous])).toEqual({ ids: [previous], isConfirmed: false });
  joinCluster(() => Promise.resolve(undefined));
  expect(await fixture.engine.collectImages()).toEqual([]);
  joinCluster(needsNone);
  expect(await fixture.engine.collectImages()).toEqual([previous]);
});

test('removes obsolete images and build cache a week after their last use, also across a restart', async () => {
  const stack = (name: string): Promise<string> =>
    build(`FROM scratch\nCOPY . /${name}`, { tags: [`web:${name}`], deployedImages: [] });
  const [idle, used, retagged] = [await stack('idle'), await stack('used'), await stack('retagged')];
  await fixture.engine.images.tag('web:retagged', 'keep:1');
  const anonymous = await build('FROM scratch\nCOPY . /anonymous');
  passDays(6);
  const config = { image: used, cmd: ['none'], network: { mode: 'none' } } as const;
  await fixture.remove((await fixture.engine.containers.create(config)).id);
  await fixture.close();
  await fixture.open();
  joinCluster(needsNone);
  expect(await fixture.engine.collectImages()).toEqual([]);
  passDays(2);
  expect(await fixture.engine.collectImages()).toEqual([idle]);
  expect(await fixture.engine.builds.cache()).toHaveLength(3);
  passDays(6);
  expect(await fixture.engine.collectImages()).toEqual([used]);
  expect(await idsOf()).toEqual([retagged, anonymous].sort());
});

test('collects a superseded image that has the same layers as that of a container', async () => {
  await fixture.loadBusybox();
  const superseded = await build('FROM busybox\nENV COMMIT=1', { tags: ['web'] });
  await build('FROM busybox\nENV COMMIT=2', { tags: ['web'] });
  const id = await fixture.start({ image: 'web', cmd: ['sleep', '100'], network: { mode: 'none' } });
  passDays(8);
  expect(await fixture.engine.collectImages()).toEqual([superseded]);
  expect(await fixture.inside(id, 'echo $COMMIT')).toBe('2\n');
});

test.each([
  { cause: 'age', usage: 0 },
  { cause: 'disk usage', usage: 95 },
])(
  'an image that a task finds while the leader is asked is not removed for its $cause',
  async ({ usage }) => {
    const previous = await load('web:1', 'I=1');
    await load('web:1', 'I=2');
    await fixture.close();
    await fixture.open({ measureDisk: () => Promise.resolve(usage) });
    passDays(8);
    joinCluster(async (ids) => {
      expect(await fixture.engine.images.has(previous)).toBe(true);
      return needsNone(ids);
    });
    expect(await fixture.engine.collectImages()).toEqual([]);
  },
);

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
    needs: (imageIds) => {
      requests.push(...imageIds);
      return Promise.resolve({ spare: new Set([replicated]), unneeded: new Set(), superseded: new Set() });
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
