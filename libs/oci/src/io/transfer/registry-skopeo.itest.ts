import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream, createWriteStream, readFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, request as httpRequest, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { unwrap } from '@skep/kernel';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { MEDIA_TYPES } from '../../core/media-types.ts';
import type { Platform } from '../../core/platform.ts';
import { formatReference, parseReference } from '../../core/reference.ts';
import { buildArchive, buildImage, type BuiltImage } from '../../testing/image-builder.ts';
import { startRegistry, type RegistryProcess } from '../../testing/registry-process.ts';
import { readCopy, skopeo } from '../../testing/skopeo.ts';
import { withStore } from '../../testing/with-store.ts';
import { RegistryClient } from '../registry/registry-client.ts';
import type { ImageStore, StoredImage } from '../store/image-store.ts';
import { loadImages, type LoadedImage } from './load-images.ts';
import { pullImage } from './pull-image.ts';
import { pushImage } from './push-image.ts';
import { saveImages } from './save-images.ts';

/*
 * Interoperability with skopeo in both directions, through a real registry and through archives. A proxy records the
 * registry requests.
 */

const AMD64: Platform = { os: 'linux', architecture: 'amd64' };
const PLAIN = ['--src-tls-verify=false', '--dest-tls-verify=false'];

let root: string;
let registry: RegistryProcess;
let proxy: Server;
let proxyDomain: string;
/** The method and URL of each proxied request. */
let requests: string[] = [];

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'skep-oci-'));
  registry = await startRegistry({ directory: join(root, 'registry') });
  proxy = createServer((incoming, outgoing) => {
    requests.push(`${incoming.method ?? ''} ${incoming.url ?? ''}`);
    const [host, port] = registry.domain.split(':');
    const onward = httpRequest(
      { host, port, method: incoming.method, path: incoming.url, headers: incoming.headers },
      (response) => {
        outgoing.writeHead(response.statusCode ?? 500, response.headers);
        response.pipe(outgoing);
      },
    );
    onward.on('error', () => outgoing.destroy());
    incoming.pipe(onward);
  });
  proxy.listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  proxyDomain = `127.0.0.1:${String((proxy.address() as AddressInfo).port)}`;
});

beforeEach(() => {
  requests = [];
});

afterAll(async () => {
  proxy.closeAllConnections();
  proxy.close();
  await registry.stop();
  await rm(root, { recursive: true, force: true });
});

/** Builds an image with unique layers, so that all of them are transferred. */
function makeImage(content: string, architecture = 'amd64'): BuiltImage {
  return buildImage({
    layers: [
      [
        { path: 'etc', type: 'directory', mode: 0o755 },
        { path: 'etc/motd', type: 'file', content: `${content} on ${architecture}\n` },
        { path: 'etc/gone', type: 'file', content: 'x' },
        { path: 'data', type: 'file', content: randomBytes(300_000) },
      ],
      [
        { path: 'etc/.wh.gone', type: 'file' },
        { path: 'more', type: 'file', content: Buffer.alloc(200_000, content) },
      ],
    ],
    config: { cmd: ['/bin/sh'], labels: { made: content }, architecture },
  });
}

function load(store: ImageStore, archive: Readable): Promise<readonly LoadedImage[]> {
  return loadImages({ store, archive, scratchRoot: root, platform: AMD64 });
}

async function pull(store: ImageStore, name: string, platform = AMD64): Promise<StoredImage> {
  const target = unwrap(parseReference(name));
  const client = new RegistryClient(target);
  try {
    return (await pullImage({ reference: target, platform, client, store })).image;
  } finally {
    await client.close();
  }
}

/** Pushes an image, and returns its digest and the last status of each layer. */
async function push(
  store: ImageStore,
  name: string,
): Promise<{ digest: string; layers: Record<string, string> }> {
  const target = unwrap(parseReference(name));
  const client = new RegistryClient(target);
  const layers: Record<string, string> = {};
  try {
    const { digest } = await pushImage({
      image: store.get(formatReference(target)),
      reference: target,
      client,
      store,
      onProgress: ({ id, status }) => {
        layers[id] = status;
      },
    });
    delete layers[''];
    return { digest, layers };
  } finally {
    await client.close();
  }
}

/** Loads a built image and pushes it. */
async function publish(image: BuiltImage, name: string): Promise<string> {
  return withStore(async (store) => {
    await load(store, Readable.from([buildArchive(image, [name])]));
    return (await push(store, name)).digest;
  });
}

function textOf(store: ImageStore, image: StoredImage, layer: number, path: string): string {
  const unpacked = store.layersOf(image)[layer];
  return unpacked === undefined ? '' : readFileSync(join(store.layers.directory(unpacked), path), 'utf8');
}

function sha256(bytes: Buffer): string {
  return `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
}

test('pushes an image that skopeo reads with the same digests', async () => {
  const image = makeImage('pushed');
  const name = `${registry.domain}/read/back:1`;
  const digest = await publish(image, name);
  const inspected = JSON.parse(await skopeo('inspect', '--tls-verify=false', `docker://${name}`));
  expect(inspected).toMatchObject({
    Digest: digest,
    RepoTags: ['1'],
    Architecture: 'amd64',
    Os: 'linux',
    Labels: { made: 'pushed' },
  });
  const directory = join(root, 'read-back');
  await skopeo('copy', ...PLAIN, '--preserve-digests', `docker://${name}`, `dir:${directory}`);
  const copy = await readCopy(directory);
  expect(sha256(copy.manifestBytes)).toBe(digest);
  expect(copy.manifest.config.digest).toBe(image.imageId);
  expect(copy.manifest.layers.map((layer) => layer.digest)).toEqual(inspected.Layers);
  for (const { digest: layer } of copy.manifest.layers) {
    expect((await copy.blob(layer)).equals(image.blobs.get(layer) ?? Buffer.alloc(0))).toBe(true);
  }
});

test('unpacks a zstd:chunked layer, which has a frame for each file', async () => {
  const archive = join(root, 'chunked.tar');
  await writeFile(archive, buildArchive(makeImage('many frames'), ['chunked:1']));
  const name = `${registry.domain}/chunked/app:1`;
  const chunked = ['--format', 'oci', '--dest-compress-format', 'zstd:chunked'];
  await skopeo('copy', ...PLAIN, ...chunked, `docker-archive:${archive}`, `docker://${name}`);
  await withStore(async (store) => {
    expect(textOf(store, await pull(store, name), 0, 'etc/motd')).toBe('many frames on amd64\n');
  });
});

test('unpacks zstd layers from skopeo, and pushes them with unchanged digests', async () => {
  const archive = join(root, 'zstd.tar');
  await writeFile(archive, buildArchive(makeImage('packed by zstd'), ['zstd:1']));
  const name = `${registry.domain}/zstd/app:1`;
  const zstd = ['--format', 'oci', '--dest-compress-format', 'zstd'];
  await skopeo('copy', ...PLAIN, ...zstd, `docker-archive:${archive}`, `docker://${name}`);
  await withStore(async (store) => {
    const image = await pull(store, name);
    expect(image.manifest.layers.map((layer) => layer.mediaType)).toEqual(
      Array(2).fill(MEDIA_TYPES.ociLayerZstd),
    );
    expect(textOf(store, image, 0, 'etc/motd')).toBe('packed by zstd on amd64\n');
    expect(textOf(store, image, 1, 'more')).toHaveLength(200_000);
    const onward = `${registry.domain}/zstd/onward:1`;
    await store.tag(image.id, onward);
    expect((await push(store, onward)).digest).toBe(image.manifestDigest);
    const raw = await skopeo('inspect', '--tls-verify=false', '--raw', `docker://${onward}`);
    expect(sha256(Buffer.from(raw))).toBe(image.manifestDigest);
  });
});

test('pulls the matching platform of a multi-platform image', async () => {
  const architectures = ['amd64', 'arm64', 's390x'];
  const images = architectures.map((architecture) => makeImage('multi', architecture));
  const repository = `${registry.domain}/multi/app`;
  const manifests: object[] = [];
  for (const [index, image] of images.entries()) {
    const architecture = architectures[index] ?? '';
    const digest = await publish(image, `${repository}:${architecture}`);
    const size = image.blobs.get(image.manifestDigest)?.length;
    manifests.push({
      mediaType: MEDIA_TYPES.ociManifest,
      digest,
      size,
      platform: { os: 'linux', architecture },
    });
  }
  const index = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: MEDIA_TYPES.ociIndex, manifests }));
  const client = new RegistryClient(unwrap(parseReference(`${repository}:all`)));
  await client.putManifest('all', index, MEDIA_TYPES.ociIndex);
  await client.close();
  // skopeo copies the index with all its images, and the test pulls the copy.
  const copied = `${registry.domain}/multi/copied:all`;
  await skopeo('copy', ...PLAIN, '--all', `docker://${repository}:all`, `docker://${copied}`);
  for (const [position, architecture] of architectures.entries()) {
    const override = ['--override-os', 'linux', '--override-arch', architecture];
    const config = await skopeo(
      ...override,
      ...['inspect', '--tls-verify=false', '--config', '--raw', `docker://${copied}`],
    );
    await withStore(async (store) => {
      const image = await pull(store, copied, { os: 'linux', architecture });
      expect(image.id).toBe(images[position]?.imageId);
      expect(image.id).toBe(sha256(Buffer.from(config)));
      expect(textOf(store, image, 0, 'etc/motd')).toBe(`multi on ${architecture}\n`);
      const names = store.referencesOf(image.id);
      expect(names).toContain(`${registry.domain}/multi/copied@${sha256(index)}`);
    });
  }
  await withStore(async (store) => {
    await expect(pull(store, copied, { os: 'linux', architecture: 'riscv64' })).rejects.toThrow(
      'no matching manifest for linux/riscv64 in the manifest list entries; ' +
        'available platforms: linux/amd64, linux/arm64, linux/s390x',
    );
    expect(store.list()).toEqual([]);
  });
});

test('mounts layers from another repository instead of uploading them', async () => {
  const image = makeImage('mounted');
  const [from, to] = [`${proxyDomain}/mount/from:1`, `${proxyDomain}/mount/to:1`];
  await publish(image, from);
  expect(requests.filter((line) => line.startsWith('PUT /v2/mount/from/blobs/'))).toHaveLength(3);
  await withStore(async (store) => {
    const { id } = await pull(store, from);
    await store.tag(id, to);
    requests = [];
    const { digest, layers } = await push(store, to);
    expect(digest).toBe(image.manifestDigest);
    expect(Object.values(layers)).toEqual(Array(2).fill('Mounted from mount/from'));
    // The one upload is the configuration.
    expect(requests.filter((line) => /^(PUT|PATCH) \/v2\/mount\/to\/blobs\//.test(line))).toHaveLength(1);
    expect(
      requests.filter((line) => line.includes('?mount=sha256') && line.includes('from=mount')),
    ).toHaveLength(2);
  });
  const directory = join(root, 'mounted');
  await skopeo('copy', ...PLAIN, `docker://${to}`, `dir:${directory}`);
  expect((await readCopy(directory)).manifest.config.digest).toBe(image.imageId);
  // A second push uploads nothing.
  requests = [];
  await withStore(async (store) => {
    await pull(store, to);
    const { layers } = await push(store, to);
    expect(Object.values(layers)).toEqual(Array(2).fill('Layer already exists'));
  });
  expect(requests.filter((line) => line.includes('/blobs/uploads/'))).toEqual([]);
});

test('falls back to an upload if the mount source lacks the layers', async () => {
  const image = makeImage('sent after all');
  const to = `${proxyDomain}/lost/to:1`;
  await withStore(async (store) => {
    await load(store, Readable.from([buildArchive(image, [to])]));
    await store.tag(image.imageId, `${proxyDomain}/lost/never-was@${image.manifestDigest}`);
    const { layers } = await push(store, to);
    expect(Object.values(layers)).toEqual(['Pushed', 'Pushed']);
  });
  await withStore(async (store) => {
    expect((await pull(store, to)).id).toBe(image.imageId);
  });
});

test('saves several images in an archive that skopeo reads in both formats', async () => {
  const images = [makeImage('first'), makeImage('second')];
  const names = ['exchange/first:1', 'exchange/second:2'];
  const archive = join(root, 'ours.tar');
  await withStore(async (store) => {
    for (const [index, image] of images.entries()) {
      await load(store, Readable.from([buildArchive(image, [names[index] ?? ''])]));
    }
    const saved = names.map((name) => {
      const full = formatReference(unwrap(parseReference(name)));
      return { image: store.get(full), references: [full] };
    });
    await pipeline(saveImages(store, saved), createWriteStream(archive));
  });
  for (const [index, image] of images.entries()) {
    const asDocker = join(root, `as-docker-${String(index)}`);
    await skopeo('copy', `docker-archive:${archive}:${names[index] ?? ''}`, `dir:${asDocker}`);
    expect((await readCopy(asDocker)).manifest.config.digest).toBe(image.imageId);
    const asOci = join(root, `as-oci-${String(index)}`);
    // An OCI layout names images by their tag.
    await skopeo('copy', `oci-archive:${archive}:${String(index + 1)}`, `dir:${asOci}`);
    const copy = await readCopy(asOci);
    expect(sha256(copy.manifestBytes)).toBe(image.manifestDigest);
    expect(copy.manifest.config.digest).toBe(image.imageId);
  }
});

test.each(['docker-archive', 'oci-archive'])('loads a %s from skopeo with its name', async (form) => {
  const image = makeImage(`from ${form}`);
  const name = `${registry.domain}/archived/${form}:1`;
  await publish(image, name);
  const archive = join(root, `${form}.tar`);
  await skopeo('copy', ...PLAIN, `docker://${name}`, `${form}:${archive}:archived/app:7`);
  await withStore(async (store) => {
    const [loaded, ...others] = await load(store, createReadStream(archive));
    expect(others).toEqual([]);
    expect(loaded?.references).toEqual(['docker.io/archived/app:7']);
    const stored = store.get('docker.io/archived/app:7');
    expect(stored.id).toBe(image.imageId);
    expect(textOf(store, stored, 0, 'etc/motd')).toBe(`from ${form} on amd64\n`);
  });
});
