import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { unwrap } from '@skep/kernel';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { parseReference } from '../../core/reference.ts';
import { FaultProxy } from '../../testing/fault-proxy.ts';
import { buildArchive, buildImage, type BuiltImage } from '../../testing/image-builder.ts';
import { startRegistry, type RegistryProcess } from '../../testing/registry-process.ts';
import { withStore } from '../../testing/with-store.ts';
import { RegistryRateLimits } from '../registry/rate-limit.ts';
import { RegistryClient } from '../registry/registry-client.ts';
import type { RegistryConfig } from '../registry/registry-config.ts';
import type { ImageStore } from '../store/image-store.ts';
import { loadImages } from './load-images.ts';
import { pullImage, type PullProgress } from './pull-image.ts';
import { pushImage } from './push-image.ts';

/*
 * The client must avoid unnecessary requests, respect rate limits and tolerate slow registries. Uses a real registry
 * behind a proxy that counts, limits and delays requests.
 */

const platform = { os: 'linux', architecture: 'amd64' };
const MANIFEST = /^GET .*\/manifests\//;

let root: string;
let registry: RegistryProcess;
let front: FaultProxy;

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'skep-manners-'));
  registry = await startRegistry({ directory: join(root, 'registry') });
  front = await FaultProxy.start(registry.domain);
});

beforeEach(() => {
  front.reset();
});

afterAll(async () => {
  front.stop();
  await registry.stop();
  await rm(root, { recursive: true, force: true });
});

function newImage(): BuiltImage {
  return buildImage({ layers: [[{ path: 'file', type: 'file', content: randomBytes(100_000) }]] });
}

/** Pushes an image and returns the reported statuses. */
function push(
  image: BuiltImage,
  name: string,
  { domain = registry.domain, config = {} }: { domain?: string; config?: RegistryConfig } = {},
): Promise<readonly string[]> {
  return withStore(async (store) => {
    const target = unwrap(parseReference(`${domain}/${name}`));
    const archive = Readable.from([buildArchive(image, [`${domain}/${name}`])]);
    await loadImages({ store, archive, scratchRoot: root, platform });
    const client = new RegistryClient(target, config);
    const events: PullProgress[] = [];
    try {
      await pushImage({
        image: store.get(image.imageId),
        reference: target,
        client,
        store,
        onProgress: (progress) => events.push(progress),
      });
    } finally {
      await client.close();
    }
    return events.map(({ status }) => status);
  });
}

async function pull(store: ImageStore, name: string, config: RegistryConfig = {}): Promise<string> {
  const target = unwrap(parseReference(`${front.domain}/${name}`));
  const client = new RegistryClient(target, config);
  try {
    return (await pullImage({ reference: target, platform, client, store })).image.id;
  } finally {
    await client.close();
  }
}

test('does not download a stored manifest: HEAD for a tag, no request for a digest', async () => {
  const [first, second] = [newImage(), newImage()];
  await push(first, 'app:1');
  await withStore(async (store) => {
    await pull(store, 'app:1');
    expect(front.requests.filter((line) => MANIFEST.test(line))).toHaveLength(1);
    front.reset();
    for (let round = 0; round < 3; round += 1) {
      expect(await pull(store, 'app:1')).toBe(first.imageId);
    }
    expect(front.requests.filter((line) => !line.endsWith(' /v2/'))).toEqual(
      Array(3).fill('HEAD /v2/app/manifests/1'),
    );
    front.reset();
    expect(await pull(store, `app@${first.manifestDigest}`)).toBe(first.imageId);
    expect(await pull(store, `app:1@${first.manifestDigest}`)).toBe(first.imageId);
    expect(front.requests).toEqual([]);
    // Another repository may not have it.
    await expect(pull(store, `other@${first.manifestDigest}`)).rejects.toMatchObject({ code: 'not_found' });

    await push(second, 'app:1');
    expect(await pull(store, 'app:1')).toBe(second.imageId);
    front.inject = ({ method }, response) => {
      if (method === 'HEAD') {
        response.writeHead(405).end();
      }
      return method === 'HEAD' ? 'answered' : 'pass';
    };
    await push(first, 'app:1');
    expect(await pull(store, 'app:1')).toBe(first.imageId);
  });
});

test('retries after a short rate limit', async () => {
  const image = newImage();
  await push(image, 'busy:1');
  const limited = new Map<string, number>();
  let isEarly = false;
  front.inject = ({ url = '' }, response) => {
    const before = limited.get(url);
    limited.set(url, before ?? Date.now());
    if (before === undefined && url !== '/v2/') {
      // Manifest responses have a Retry-After header, and blob responses do not.
      const when = url.includes('/manifests/') ? { 'retry-after': '2' } : {};
      response.writeHead(429, when).end();
      return 'answered';
    }
    isEarly ||= url.includes('/manifests/') && Date.now() - (before ?? 0) < 1900;
    return 'pass';
  };
  await withStore(async (store) => {
    expect(await pull(store, 'busy:1')).toBe(image.imageId);
  });
  expect(limited.size).toBe(4);
  expect(isEarly).toBe(false);
});

test('reports a long rate limit with its duration, shares it between clients, and keeps the downloaded content', async () => {
  const image = newImage();
  await push(image, 'limited:1');
  const rateLimits = new RegistryRateLimits();
  front.inject = ({ url = '' }, response) => {
    if (!url.endsWith(`/blobs/${image.imageId}`)) {
      return 'pass';
    }
    response.writeHead(429, { 'retry-after': '3600' });
    response.end(
      '{"errors":[{"code":"TOOMANYREQUESTS","message":"You have reached your pull rate limit."}]}',
    );
    return 'answered';
  };
  await withStore(async (store) => {
    await expect(pull(store, 'limited:1', { rateLimits })).rejects.toMatchObject({
      code: 'resource_exhausted',
      message: expect.stringMatching(/TOOMANYREQUESTS: You have reached.*; try again in 1h/),
      details: { retryAfterSeconds: 3600 },
    });
    // The manifest is kept. Only a full disk triggers a cleanup.
    expect(await store.content.list()).toContain(image.manifestDigest);
    front.reset();
    await expect(pull(store, 'limited:1', { rateLimits })).rejects.toMatchObject({
      code: 'resource_exhausted',
      message: expect.stringMatching(
        /the rate limit of the registry \S+ was exceeded; try again in (10m|9m)/,
      ),
    });
    expect(front.requests).toEqual([]);
    expect(await pull(store, 'limited:1')).toBe(image.imageId);
  });
});

test('waits for a registry that is slow to accept a blob', async () => {
  const image = newImage();
  const config = { timeouts: { responseMs: 400, uploadResponseMs: 20_000 } };
  front.inject = ({ method }) => (method === 'PUT' ? { delayMs: 1500 } : 'pass');
  expect(await push(image, 'slow:1', { domain: front.domain, config })).toContain('Pushed');
  expect(front.requests.filter((line) => line.startsWith('PUT'))).toHaveLength(3);
});

test('retries a broken upload, and detects one whose response was lost', async () => {
  const image = newImage();
  let puts = 0;
  front.inject = ({ method, url = '', socket }) => {
    if (method !== 'PUT' || !url.includes('/blobs/')) {
      return 'pass';
    }
    puts += 1;
    if (puts === 1) {
      socket.destroy();
      return 'answered';
    }
    // The registry stores the blob, but the gateway times out.
    return puts === 2 ? { status: 504 } : 'pass';
  };
  expect(await push(image, 'broken:1', { domain: front.domain })).toContain('Layer already exists');
  expect(puts).toBe(3);
  front.reset();
  await withStore(async (store) => {
    expect(await pull(store, 'broken:1')).toBe(image.imageId);
  });
});
