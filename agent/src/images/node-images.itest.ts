import { readFile, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { PassThrough } from 'node:stream';
import type { TLSSocket } from 'node:tls';

import { present } from '@skep/kernel';
import type { StoredImage } from '@skep/oci';
import { afterAll, beforeAll, expect, test } from 'vitest';

import type { NodeTls } from '../cluster/identity-store.ts';
import type { TransferProgress } from '../engine/api/image-api.ts';
import { sourceNode } from './node-identity.ts';
import { ClusterCertificates } from './testing/cluster-certificates.ts';
import { ImageHost } from './testing/image-host.ts';

const MIB = 1024 ** 2;
const NAME = 'docker.io/library/app:latest';

let certificates: ClusterCertificates;
let builder: ImageHost;
let second: ImageHost;
let image: StoredImage;
const hosts: ImageHost[] = [];

async function openHost(nodeId: string, tls: NodeTls = certificates.worker(nodeId)): Promise<ImageHost> {
  const host = await ImageHost.open(nodeId, tls);
  hosts.push(host);
  return host;
}

function fetchTo(
  host: ImageHost,
  from: readonly { readonly nodeId: string; readonly addr: string; readonly isRelay?: boolean }[],
  reference = NAME,
): {
  readonly done: ReturnType<ImageHost['exchange']['fetch']>;
  readonly progress: TransferProgress[];
  readonly failed: string[];
} {
  const progress: TransferProgress[] = [];
  const failed: string[] = [];
  const nodes = from.map((source) => sourceNode(source, host.tls, () => Date.now()));
  const done = host.exchange.fetch(
    { reference, manifest: image.manifestDigest, nodes },
    { onProgress: (step) => progress.push(step), failed: (nodeId) => failed.push(nodeId) },
  );
  return { done, progress, failed };
}

beforeAll(async () => {
  certificates = new ClusterCertificates();
  builder = await openHost('builder');
  image = await builder.load('app:latest', [2 * MIB, 3 * MIB, 2 * MIB]);
});

afterAll(async () => {
  await Promise.all(hosts.map((host) => host.close()));
  certificates.remove();
});

test('pulls an image from a peer with its digests and the requested name', async () => {
  second = await openHost('second');
  const { done, progress } = fetchTo(second, [builder]);
  expect(await done).toMatchObject({ digest: image.manifestDigest, imageId: image.id, isNew: true });
  expect(second.exchange.list()).toEqual(builder.exchange.list());
  expect(second.exchange.list()).toMatchObject([
    { id: image.id, names: [NAME], digests: [], platform: 'linux/amd64' },
  ]);
  expect(progress.filter(({ status }) => status === 'Pull complete')).toHaveLength(3);
  expect(second.store.layersOf(image)).toHaveLength(3);
});

test('pulls from several peers in parallel and resumes a broken transfer from another one', async () => {
  // Each layer is larger, so the transfer breaks whichever layer this peer is asked for.
  const broken = await builder.openProxy(1.5 * MIB);
  const healthy = await second.openProxy(Number.POSITIVE_INFINITY);
  const third = await openHost('third');
  const pinned = `docker.io/library/app@${image.manifestDigest}`;
  const from = [
    { nodeId: 'builder', addr: broken.addr },
    { nodeId: 'second', addr: healthy.addr },
  ];
  const { done, failed } = fetchTo(third, from, pinned);
  expect((await done).imageId).toBe(image.id);
  expect(failed).toEqual(['builder']);
  expect(broken.bytes).toBeGreaterThan(1.5 * MIB);
  // The bytes received from the first node were not requested again.
  expect(healthy.bytes).toBeLessThan(6.5 * MIB);
  expect(third.store.find(pinned)?.id).toBe(image.id);
  expect(third.exchange.list()).toMatchObject([{ names: [], digests: [] }]);
});

test('serves the layers that it has before its own pull is complete', async () => {
  const early = await openHost('early');
  const { layers } = image.manifest;
  for (const layer of layers) {
    await early.store.content.ingest(layer, (offset) =>
      Promise.resolve(builder.store.content.openBlob(layer.digest, offset)),
    );
  }
  const proxy = await early.openProxy(Number.POSITIVE_INFINITY);
  const { done, failed } = fetchTo(await openHost('late'), [{ nodeId: 'early', addr: proxy.addr }, builder]);
  expect((await done).imageId).toBe(image.id);
  expect(failed).toEqual([]);
  expect(proxy.bytes).toBeGreaterThan(Math.min(...layers.map(({ size }) => size)));
});

/** Starts a pull on each of `count` new hosts, last host first. Each host is the relay of the next. */
async function fetchInChain(
  count: number,
  source: { readonly nodeId: string; readonly addr: string },
): Promise<ImageHost[]> {
  const chain: ImageHost[] = [];
  for (let index = 0; index < count; index += 1) {
    chain.push(await openHost(`chain-${String(hosts.length)}`));
  }
  const pulls = [...chain.entries()].toReversed().map(([index, host]) => {
    const relays = chain
      .slice(0, index)
      .slice(-1)
      .map(({ nodeId, addr }) => ({ nodeId, addr, isRelay: true }));
    return fetchTo(host, [source, ...relays]).done;
  });
  await Promise.all(pulls);
  return chain;
}

test.each([2, 5])('the source sends an image once to a chain of %i nodes', async (count) => {
  const counter = await builder.openProxy(Number.POSITIVE_INFINITY);
  const chain = await fetchInChain(count, { nodeId: 'builder', addr: counter.addr });
  expect(chain.map(({ store }) => store.layersOf(image).length)).toEqual(chain.map(() => 3));
  expect(counter.bytes).toBeLessThan(7.2 * MIB);
});

test.each(['was interrupted', 'is corrupt'])(
  'falls back to the source if the download of the relay %s',
  async (fault) => {
    const relay = await openHost(`relay-${String(hosts.length)}`);
    const counter = await relay.openProxy(Number.POSITIVE_INFINITY);
    const layer = present(image.manifest.layers[0], 'a layer');
    await relay.store.content.putDocument(await builder.store.content.readDocument(image.id));
    const stream = new PassThrough();
    const ingest = relay.store.content.ingest(layer, () => Promise.resolve(stream));
    const content =
      fault === 'is corrupt'
        ? Buffer.alloc(layer.size)
        : await readFile(builder.store.content.blobPath(layer.digest));
    stream.write(content.subarray(0, 1.5 * MIB));
    const host = await openHost(`behind-${String(hosts.length)}`);
    const { done, failed } = fetchTo(host, [
      builder,
      { nodeId: relay.nodeId, addr: counter.addr, isRelay: true },
    ]);
    // The relay forwards a layer that it has not received in full.
    await expect.poll(() => counter.bytes).toBeGreaterThan(MIB);
    stream.end(fault === 'is corrupt' ? content.subarray(1.5 * MIB) : undefined);
    await expect(ingest).rejects.toThrow(fault);
    await done;
    expect(failed).toContain(relay.nodeId);
    expect(await host.store.content.verify(layer.digest)).toBe(true);
  },
);

test('detects corrupt content and falls back to another peer', async () => {
  const bad = await openHost('bad');
  await fetchTo(bad, [second]).done;
  for (const { digest, size } of image.manifest.layers) {
    await writeFile(bad.store.content.blobPath(digest), Buffer.alloc(size, 'x'));
  }
  const fourth = await openHost('fourth');
  const { done, failed } = fetchTo(fourth, [bad, second]);
  await done;
  expect(failed).toEqual(['bad']);
  expect(fourth.store.layersOf(image)).toHaveLength(3);
});

test('serves and trusts only nodes of the cluster', async () => {
  const strangers = new ClusterCertificates();
  const from = [{ nodeId: 'second', addr: second.addr }];
  try {
    const stranger = await openHost('stranger', strangers.worker('stranger'));
    await expect(fetchTo(stranger, from).done).rejects.toThrow(/not issued by this cluster's CA/);
    const other = await openHost('other', certificates.worker('other', 'another-cluster'));
    await expect(fetchTo(other, from).done).rejects.toThrow(/does not belong to a node of this cluster/);
    const fifth = await openHost('fifth');
    const impostor = [{ nodeId: 'builder', addr: second.addr }];
    await expect(fetchTo(fifth, impostor).done).rejects.toThrow(
      /connected to node second, but expected node builder/,
    );
    const url = `https://${second.addr}/v2/app/manifests/${image.manifestDigest}`;
    await expect(get(url, {})).rejects.toThrow();
    await expect(get(url, strangers.worker('stranger'))).rejects.toThrow();
    expect(await get(url, fifth.tls)).toEqual({ status: 200, certificate: second.tls.certificatePem });
    expect(await get(url.replace(/\w{4}$/, '0000'), fifth.tls)).toMatchObject({ status: 404 });
    expect(await get(url, fifth.tls, 'PUT')).toMatchObject({ status: 405 });
    const renewed = certificates.worker('second');
    second.renew(renewed);
    expect(await get(url, fifth.tls)).toEqual({ status: 200, certificate: renewed.certificatePem });
  } finally {
    strangers.remove();
  }
});

/** Returns the response status and the server's certificate, without verifying it. */
async function get(
  url: string,
  { certificatePem, keyPem }: Partial<NodeTls>,
  method = 'GET',
): Promise<{ readonly status: number | undefined; readonly certificate: string | undefined }> {
  return new Promise((resolve, reject) => {
    const options = { method, cert: certificatePem, key: keyPem, rejectUnauthorized: false, agent: false };
    request(url, options, (response) => {
      const certificate = (response.socket as TLSSocket).getPeerX509Certificate()?.toString();
      response.resume();
      resolve({ status: response.statusCode, certificate });
    })
      .on('error', reject)
      .end();
  });
}
