import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { ProxySettings } from '@skep/io/proxy';
import { unwrap } from '@skep/kernel';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { parseReference } from '../../core/reference.ts';
import { makeCertificates, type TestCertificates } from '../../testing/certificates.ts';
import { buildArchive, buildImage } from '../../testing/image-builder.ts';
import { startProxy, type ProxyProcess } from '../../testing/proxy-process.ts';
import { startRegistry, type RegistryProcess } from '../../testing/registry-process.ts';
import { RegistryClient } from '../registry/registry-client.ts';
import { ImageStore } from '../store/image-store.ts';
import { loadImages } from './load-images.ts';
import { pullImage } from './pull-image.ts';
import { pushImage } from './push-image.ts';

/*
 * Pushes and pulls must use the HTTP proxy unless the host is excluded. Uses a real proxy and checks its log. The
 * registries are addressed as 0.0.0.0, because 127.0.0.1 always bypasses a proxy.
 */

const platform = { os: 'linux', architecture: 'amd64' };
const image = buildImage({
  layers: [[{ path: 'file', type: 'file', content: 'carried\n'.repeat(200_000) }]],
});

let root: string;
let certificates: TestCertificates;
const running: { stop(): unknown }[] = [];

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'skep-proxy-'));
  certificates = makeCertificates(root, 'registry');
});

afterEach(async () => {
  await Promise.all(running.splice(0).map((each) => each.stop()));
});

afterAll(async () => {
  await rm(root, { recursive: true, force: true });
});

async function registry(tls?: TestCertificates): Promise<string> {
  const directory = await mkdtemp(join(root, 'registry-'));
  const started: RegistryProcess = await startRegistry(
    tls === undefined ? { directory } : { directory, tls },
  );
  running.push(started);
  return started.domain.replace('127.0.0.1', '0.0.0.0');
}

async function proxy(account?: string): Promise<ProxyProcess> {
  const started = await startProxy(await mkdtemp(join(root, 'proxy-')), account);
  running.push(started);
  return started;
}

/** Pushes the image and pulls it into another store. */
async function pushAndPull(domain: string, proxies: ProxySettings, isEncrypted = true): Promise<string> {
  const target = unwrap(parseReference(`${domain}/team/app:1`));
  const caPem = readFileSync(certificates.authorityFile, 'utf8');
  const trust = isEncrypted
    ? { certificateAuthorities: { [domain]: caPem } }
    : { insecureRegistries: [domain] };
  const client = new RegistryClient(target, { ...trust, proxies });
  const stores = [
    await ImageStore.open(await mkdtemp(join(root, 'store-'))),
    await ImageStore.open(await mkdtemp(join(root, 'store-'))),
  ] as const;
  try {
    const archive = Readable.from([buildArchive(image, [`${domain}/team/app:1`])]);
    await loadImages({ store: stores[0], archive, scratchRoot: root, platform });
    await pushImage({ image: stores[0].get(image.imageId), reference: target, client, store: stores[0] });
    return (await pullImage({ reference: target, platform, client, store: stores[1] })).image.id;
  } finally {
    await client.close();
    await Promise.all(stores.map((store) => store.close()));
  }
}

test('tunnels to a TLS registry with CONNECT, using the credentials in the proxy URL', async () => {
  const domain = await registry(certificates);
  const { address, requests } = await proxy('bee hush-hush');
  expect(await pushAndPull(domain, { https: `http://bee:hush-hush@${address}` })).toBe(image.imageId);
  expect(new Set(requests())).toEqual(new Set([`CONNECT ${domain} HTTP/1.1`]));
  await expect(pushAndPull(domain, { https: address })).rejects.toMatchObject({
    code: 'unavailable',
    message: expect.stringMatching(`through the proxy ${address}: .*407.*; add USER:PASSWORD@`),
  });
});

test('sends absolute URLs to the HTTP proxy for a plain registry', async () => {
  const domain = await registry();
  const { address, requests } = await proxy('bee hush-hush');
  const proxies = { http: `http://bee:hush-hush@${address}` };
  expect(await pushAndPull(domain, proxies, false)).toBe(image.imageId);
  expect(requests()).toContain(`GET http://${domain}/v2/team/app/manifests/1 HTTP/1.1`);
  await expect(pushAndPull(domain, { http: address }, false)).rejects.toThrow(/407.*; add USER:PASSWORD@/);
});

test('bypasses the proxy for excluded hosts, and names an unreachable proxy', async () => {
  const domain = await registry(certificates);
  const unreachable = 'http://bee:hush-hush@127.0.0.1:1';
  const proxies = { https: unreachable };
  expect(await pushAndPull(domain, { ...proxies, none: 'example.net, 0.0.0.0/32' })).toBe(image.imageId);
  const failure: unknown = await pushAndPull(domain, proxies).catch((error: unknown) => error);
  expect(failure).toMatchObject({
    code: 'unavailable',
    message: expect.stringContaining('through the proxy http://127.0.0.1:1: '),
  });
  expect(String(failure)).not.toContain('hush');
  await expect(pushAndPull(domain, { https: 'socks5://127.0.0.1:1' })).rejects.toThrow(
    'is not a valid HTTP proxy URL',
  );
});
