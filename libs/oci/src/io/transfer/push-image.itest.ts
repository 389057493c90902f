import { createHash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { unwrap } from '@skep/kernel';
import { afterAll, afterEach, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';

import { MEDIA_TYPES } from '../../core/media-types.ts';
import type { PushFormat } from '../../core/push-format.ts';
import { parseReference, type ImageReference } from '../../core/reference.ts';
import { FaultProxy } from '../../testing/fault-proxy.ts';
import { buildTar } from '../../testing/image-builder.ts';
import { startRegistry, type RegistryProcess } from '../../testing/registry-process.ts';
import { withStore } from '../../testing/with-store.ts';
import { RegistryClient } from '../registry/registry-client.ts';
import { ImageStore, type StoredImage } from '../store/image-store.ts';
import { storeImage } from '../store/store-image.ts';
import { pullImage } from './pull-image.ts';
import { pushImage } from './push-image.ts';

const platform = { os: 'linux', architecture: 'amd64' };
const LAYER = buildTar([{ path: 'zeros', type: 'file', content: Buffer.alloc(1_000_000) }]);
const DIFF_ID = `sha256:${createHash('sha256').update(LAYER).digest('hex')}`;

let root: string;
let storeRoot: string;
let registry: RegistryProcess;
let front: FaultProxy;
let store: ImageStore;
let image: StoredImage;

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'skep-push-'));
  await writeFile(join(root, 'layer.tar'), LAYER);
  registry = await startRegistry({ directory: join(root, 'registry') });
  front = await FaultProxy.start(registry.domain);
});

afterAll(async () => {
  front.stop();
  await registry.stop();
  await rm(root, { recursive: true, force: true });
});

beforeEach(async () => {
  front.reset();
  storeRoot = await mkdtemp(join(root, 'store-'));
  store = await ImageStore.open(storeRoot);
  const configBytes = Buffer.from(
    JSON.stringify({ ...platform, rootfs: { type: 'layers', diff_ids: [DIFF_ID] } }),
  );
  image = await storeImage(store, { configBytes, layerPaths: [join(root, 'layer.tar')], references: [] });
});

afterEach(() => store.close());

function connect(name: string): { reference: ImageReference; client: RegistryClient } {
  const reference = unwrap(parseReference(`${front.domain}/${name}`));
  const client = new RegistryClient(reference);
  onTestFinished(() => client.close());
  return { reference, client };
}

async function push(name: string, pushFormat?: PushFormat, from = store): Promise<string> {
  await from.tag(image.id, `${front.domain}/${name}`, { pushFormat });
  return (await pushImage({ ...connect(name), store: from, image: from.get(image.id) })).digest;
}

async function remoteManifest(repository: string): Promise<unknown> {
  return JSON.parse((await connect(repository).client.getManifest('1')).bytes.toString());
}

test('compresses layers, keeps no compressed copy, and gives the same digest each time', async () => {
  const before = await store.content.list();
  const digest = await push('app:1');
  expect(new Set(await store.content.list())).toEqual(new Set([...before, digest]));
  expect(store.get(`${front.domain}/app@${digest}`).id).toBe(image.id);
  store.convertedLayers.clear();
  expect(await push('app:2')).toBe(digest);
  await withStore(async (other) => {
    const pulled = await pullImage({ ...connect(`app@${digest}`), store: other, platform });
    expect(pulled.image.id).toBe(image.id);
    expect(pulled.image.manifest.layers[0]?.size).toBeLessThan(5000);
    expect(other.canPullAgain(image.id)).toBe(true);
  });
});

test('does not read a layer that the registry has or can mount, even after a restart', async () => {
  const digest = await push('first:1');
  await store.close();
  store = await ImageStore.open(storeRoot);
  await store.content.remove(DIFF_ID);
  expect([await push('first:2'), await push('second:1')]).toEqual([digest, digest]);
});

test('a pull after a push downloads no blob and keeps the local digest valid', async () => {
  const digest = await push('back:1');
  front.reset();
  expect(await pullImage({ ...connect('back:1'), store, platform })).toMatchObject({ digest, isNew: false });
  expect(front.blobRanges).toEqual([]);
  expect(store.find(`app@${image.manifestDigest}`)?.id).toBe(image.id);
  expect(store.canPullAgain(image.id)).toBe(false);
});

test('does not push a damaged layer', async () => {
  await writeFile(store.content.blobPath(DIFF_ID), Buffer.alloc(LAYER.length));
  await expect(push('damaged:1')).rejects.toThrow('is corrupt on disk');
});

test('applies the push format of each name', async () => {
  expect(await push('plain:1', { compression: 'none' })).toBe(image.manifestDigest);
  const gzip = await push('gzip:1');
  expect([image.manifestDigest, await push('level:1', { level: 1 })]).not.toContain(gzip);
  await push('zstd:1', { compression: 'zstd', annotations: { team: 'web' } });
  expect(await remoteManifest('zstd')).toMatchObject({
    annotations: { team: 'web' },
    layers: [{ mediaType: MEDIA_TYPES.ociLayerZstd }],
  });
  await push('docker:1', { mediaTypes: 'docker' });
  expect(await remoteManifest('docker')).toMatchObject({
    mediaType: MEDIA_TYPES.dockerManifest,
    config: { mediaType: MEDIA_TYPES.dockerConfig },
    layers: [{ mediaType: MEDIA_TYPES.dockerLayerGzip }],
  });
  await withStore(async (other) => {
    const { digest } = await pullImage({ ...connect('zstd:1'), store: other, platform });
    expect(await push('kept:1', { compression: 'gzip' }, other)).toBe(digest);
    await push('forced:1', { isForced: true }, other);
    expect(await remoteManifest('forced')).toMatchObject({
      layers: [{ mediaType: MEDIA_TYPES.ociLayerGzip }],
    });
  });
});

test('lists tags across pages, and rejects a malformed list', async () => {
  let lastTag = 'a';
  front.inject = ({ url = '' }, response) => {
    const isFirst = !url.includes('last=b');
    response.writeHead(200, isFirst ? { link: '</v2/app/tags/list?last=b>; rel="next"' } : {});
    response.end(JSON.stringify({ tags: [isFirst ? 'b' : lastTag] }));
    return 'answered';
  };
  const { client } = connect('app');
  expect(await client.listTags()).toEqual(['a', 'b']);
  lastTag = '../x';
  await expect(client.listTags()).rejects.toThrow('malformed tag list');
});
