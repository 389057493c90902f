import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { readFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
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
import type { Credentials } from '../registry/registry-auth.ts';
import { RegistryClient } from '../registry/registry-client.ts';
import { ImageStore } from '../store/image-store.ts';
import { loadImages } from './load-images.ts';
import { pullImage } from './pull-image.ts';
import { pushImage } from './push-image.ts';

/*
 * Pulls must survive network and registry faults. Uses a real registry behind a proxy that interrupts transfers,
 * requires tokens or corrupts data.
 */

const platform = { os: 'linux', architecture: 'amd64' };
const image: BuiltImage = buildImage({
  layers: [1, 2, 3].map((number) => [
    { path: `file-${String(number)}`, type: 'file' as const, content: randomBytes(2_000_000) },
  ]),
});

let root: string;
let registry: RegistryProcess;
let front: FaultProxy;

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'skep-oci-'));
  registry = await startRegistry({ directory: join(root, 'registry') });
  front = await FaultProxy.start(registry.domain);
  const store = await ImageStore.open(join(root, 'origin'));
  const name = `${registry.domain}/app:1`;
  await loadImages({
    store,
    archive: Readable.from([buildArchive(image, [name])]),
    scratchRoot: root,
    platform,
  });
  const target = unwrap(parseReference(name));
  const client = new RegistryClient(target);
  await pushImage({ image: store.get(name), reference: target, client, store });
  await client.close();
  await store.close();
});

beforeEach(() => {
  front.reset();
});

afterAll(async () => {
  front.stop();
  await registry.stop();
  await rm(root, { recursive: true, force: true });
});

async function pull(store: ImageStore, domain: string, credentials?: Credentials): Promise<string> {
  const target = unwrap(parseReference(`${domain}/app:1`));
  const client = new RegistryClient(target, {}, credentials);
  try {
    return (await pullImage({ reference: target, platform, client, store })).image.id;
  } finally {
    await client.close();
  }
}

test('resumes a transfer that is interrupted repeatedly', async () => {
  let cuts = 0;
  front.inject = (request) => {
    const isBlob = request.url?.includes('/blobs/') === true;
    cuts += isBlob ? 1 : 0;
    return isBlob ? { cutAfterBytes: 600_000 } : 'pass';
  };
  await withStore(async (store) => {
    expect(await pull(store, front.domain)).toBe(image.imageId);
  });
  expect(cuts).toBeGreaterThan(8);
  expect(front.blobRanges.filter((range) => range.startsWith('bytes=')).length).toBeGreaterThan(5);
});

test('rejects and discards content that does not match its digest', async () => {
  front.inject = (request) => (request.url?.includes('/blobs/') === true ? 'corrupt' : 'pass');
  await withStore(async (store) => {
    await expect(pull(store, front.domain)).rejects.toMatchObject({ code: 'data_loss' });
    expect(store.list()).toEqual([]);
    front.inject = () => 'pass';
    expect(await pull(store, front.domain)).toBe(image.imageId);
  });
}, 60_000);

test('detects and refetches a blob that is corrupt on disk', async () => {
  await withStore(async (store) => {
    await pull(store, registry.domain);
    await writeFile(store.content.blobPath(image.imageId), '{"damaged":true}');
    await expect(store.content.readDocument(image.imageId)).rejects.toMatchObject({ code: 'data_loss' });
    expect(await pull(store, registry.domain)).toBe(image.imageId);
    expect(JSON.parse(await readFile(store.content.blobPath(image.imageId), 'utf8'))).toHaveProperty(
      'rootfs',
    );
  });
});

test('shares transfers between concurrent pulls of an image', async () => {
  await withStore(async (store) => {
    const ids = await Promise.all([
      pull(store, front.domain),
      pull(store, front.domain),
      pull(store, front.domain),
    ]);
    expect(new Set(ids)).toEqual(new Set([image.imageId]));
  });
  expect(front.blobRanges).toHaveLength(4);
});

test('stops a cancelled pull, and resumes it in the next one', async () => {
  await withStore(async (store) => {
    const abort = new AbortController();
    front.inject = (request) => {
      if (request.url?.includes('/blobs/') === true && front.blobRanges.length === 3) {
        abort.abort();
      }
      return 'pass';
    };
    const target = unwrap(parseReference(`${front.domain}/app:1`));
    const client = new RegistryClient(target);
    await expect(
      pullImage({ reference: target, platform, client, store, signal: abort.signal }),
    ).rejects.toMatchObject({
      code: 'cancelled',
    });
    await client.close();
    front.inject = () => 'pass';
    expect(await pull(store, front.domain)).toBe(image.imageId);
  });
});

test('reports a full disk, and leaves the store consistent', async () => {
  const small = join(root, 'small');
  mkdirSync(small);
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=9m', 'skep-test', small]);
  try {
    const store = await ImageStore.open(join(small, 'store'));
    await expect(pull(store, registry.domain)).rejects.toMatchObject({
      code: 'resource_exhausted',
      temporary: false,
    });
    for (const digest of await store.content.list()) {
      expect(await store.content.verify(digest)).toBe(true);
    }
    expect(store.list()).toEqual([]);
    await store.close();
  } finally {
    execFileSync('umount', [small]);
  }
});

test("authenticates with a bearer token for the repository's scope", async () => {
  const tokenRequests: { scope: string | null; authorization: string | undefined }[] = [];
  front.inject = (request, response) => {
    const url = new URL(request.url ?? '/', `http://${front.domain}`);
    if (url.pathname === '/token') {
      tokenRequests.push({
        scope: url.searchParams.get('scope'),
        authorization: request.headers.authorization,
      });
      const isAuthorized =
        request.headers.authorization === `Basic ${Buffer.from('bee:hive').toString('base64')}`;
      response
        .writeHead(isAuthorized ? 200 : 401)
        .end(isAuthorized ? JSON.stringify({ token: 'opaque', expires_in: 300 }) : '{}');
      return 'answered';
    }
    if (request.headers.authorization !== 'Bearer opaque') {
      const realm = `http://${front.domain}/token`;
      response
        .writeHead(401, {
          'www-authenticate': `Bearer realm="${realm}",service="test",scope="repository:app:pull"`,
        })
        .end('{"errors":[{"code":"UNAUTHORIZED"}]}');
      return 'answered';
    }
    return 'pass';
  };
  await withStore(async (store) => {
    await expect(pull(store, front.domain)).rejects.toMatchObject({ code: 'permission_denied' });
    await expect(pull(store, front.domain, { username: 'bee', password: 'wrong' })).rejects.toThrow(
      'pull access denied',
    );
    tokenRequests.length = 0;
    expect(await pull(store, front.domain, { username: 'bee', password: 'hive' })).toBe(image.imageId);
  });
  expect(new Set(tokenRequests.map((each) => each.scope))).toEqual(new Set(['repository:app:pull']));
});

test('authenticates with Basic credentials at a real registry', async () => {
  const htpasswdFile = join(root, 'htpasswd');
  await writeFile(htpasswdFile, 'bee:$2b$05$abcdefghijklmnopqrstuu4uoW5CdSDmY8cLkib7pLDRBlvRVo8Pe\n');
  const guarded = await startRegistry({ directory: join(root, 'guarded'), htpasswdFile });
  try {
    await withStore(async (store) => {
      const name = `${guarded.domain}/app:1`;
      await loadImages({
        store,
        archive: Readable.from([buildArchive(image, [name])]),
        scratchRoot: root,
        platform,
      });
      const target = unwrap(parseReference(name));
      const push = async (credentials?: Credentials): Promise<void> => {
        const client = new RegistryClient(target, {}, credentials);
        try {
          await pushImage({ image: store.get(name), reference: target, client, store });
        } finally {
          await client.close();
        }
      };
      await expect(push()).rejects.toMatchObject({ code: 'permission_denied' });
      await push({ username: 'bee', password: 'hush-hush' });
    });
    await withStore(async (store) => {
      expect(await pull(store, guarded.domain, { username: 'bee', password: 'hush-hush' })).toBe(
        image.imageId,
      );
    });
  } finally {
    await guarded.stop();
  }
});

test('tries a mirror first, and falls back to the registry', async () => {
  const target = unwrap(parseReference(`${registry.domain}/app:1`));
  const config = { mirrors: { [registry.domain]: [`http://${front.domain}`] } };
  await withStore(async (store) => {
    const client = new RegistryClient(target, config);
    await pullImage({ reference: target, platform, client, store });
    await client.close();
  });
  expect(front.blobRanges).toHaveLength(4);
  front.inject = (_request, response) => {
    response.writeHead(503).end();
    return 'answered';
  };
  await withStore(async (store) => {
    const client = new RegistryClient(target, config);
    expect((await pullImage({ reference: target, platform, client, store })).image.id).toBe(image.imageId);
    await client.close();
  });
});
