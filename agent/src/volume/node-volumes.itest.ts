import { randomBytes } from 'node:crypto';
import { chownSync, existsSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';

import { HOST_RESPONSES, TreeRecordReader, encodeTreeRecord, type HostResponse } from '@skep/wire';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { TASK_ID_LABEL } from '../engine/api/task-label.ts';
import { mount, unmount } from '../engine/runtime/system-calls.ts';
import { stagingPaths } from '../engine/volume/local/volume-layout.ts';
import { FailingProxy } from '../images/testing/image-host.ts';
import { HostQueryHandler } from '../worker/host-queries.ts';
import { loadImage, saveImage } from './image-archives.ts';
import { destroyNodes, startNodePair } from './testing/node-pair.ts';
import type { TestNode } from './testing/test-node.ts';

const MIB = 1024 ** 2;

let source: TestNode;
let target: TestNode;

beforeAll(async () => {
  [source, target] = await startNodePair('source', 'target');
});

afterAll(() => destroyNodes(source, target));

const idOf = (volume: string) => ({ transferId: `move-${volume}`, volume });

async function create(volume: string, sizeBytes: number): Promise<Buffer> {
  await source.fixture.engine.volumes.create({ name: volume, labels: { owner: 'test' } });
  const content = randomBytes(sizeBytes);
  writeFileSync(source.path(volume, 'large'), content);
  return content;
}

async function offer(
  volume: string,
  isFinal: boolean,
  toNodeId = 'target',
): Promise<HostResponse<'offerVolume'>> {
  const request = { ask: 'offerVolume', ...idOf(volume), toNodeId, isFinal } as const;
  return HOST_RESPONSES.offerVolume.parse(await source.volumes.handle(request));
}

async function pull(volume: string, change = {}): Promise<HostResponse<'pullVolume'>> {
  const from = { nodeId: source.nodeId, addr: source.addr, ...change };
  const request = {
    ask: 'pullVolume',
    ...idOf(volume),
    passId: randomBytes(4).toString('hex'),
    from,
  } as const;
  for (;;) {
    const response = HOST_RESPONSES.pullVolume.parse(await target.volumes.handle(request));
    if (response.isDone) {
      return response;
    }
  }
}

async function commit(volume: string, dataId?: string): Promise<void> {
  await target.volumes.handle({ ask: 'commitVolume', ...idOf(volume), replace: false, labels: {}, dataId });
}

function startOn(volume: string, name: string, labels = {}): Promise<string> {
  const mounts = [{ type: 'volume', source: volume, target: '/data' }] as const;
  const cmd = ['sleep', '1000'];
  return source.fixture.start({ image: 'busybox', network: { mode: 'none' }, name, cmd, labels, mounts });
}

test('a move copies the volume, then only the difference, and keeps its data id', async () => {
  const content = await create('db', 4 * MIB);
  writeFileSync(source.path('db', 'obsolete'), 'x');
  const { dataId, labels } = await offer('db', false);
  expect(labels).toEqual({ owner: 'test' });
  expect((await pull('db')).bytes).toBeGreaterThanOrEqual(4 * MIB);
  expect(target.reports.at(-1)).toMatchObject({ volumes: [], transferIds: ['move-db'] });
  writeFileSync(source.path('db', 'large'), content.fill(1, 0, 100));
  rmSync(source.path('db', 'obsolete'));
  await offer('db', true);
  const final = await pull('db');
  expect(final.bytes).toBeLessThan(MIB);
  expect(final.totalBytes).toBeGreaterThanOrEqual(4 * MIB);
  await commit('db', dataId);
  expect(target.reports.at(-1)?.volumes).toMatchObject([{ name: 'db', hasData: true }]);
  for (const node of [source, target]) {
    await node.volumes.handle({ ask: 'discardTransfer', transferId: 'move-db' });
    expect(node.reports.at(-1)?.transferIds).toEqual([]);
    expect(readdirSync(join(node.fixture.engine.volumes.root, '.transfers'))).toEqual([]);
  }
  await commit('db', dataId);
  expect(readdirSync(target.path('db'))).toEqual(['large']);
  expect(readFileSync(target.path('db', 'large')).equals(content)).toBe(true);
  expect((await target.fixture.engine.volumes.inspect('db')).dataId).toBe(dataId);
  await expect(pull('db')).rejects.toThrow('not offered to this node');
});

test('a move resumes after a broken connection and a restart of both nodes', async () => {
  const content = await create('resumed', 24 * MIB);
  await offer('resumed', true);
  const proxy = new FailingProxy(source.addr, 18 * MIB);
  await proxy.open();
  await expect(pull('resumed', { addr: proxy.addr })).rejects.toMatchObject({ code: 'unavailable' });
  await proxy.close();
  await expect(commit('resumed')).rejects.toThrow('no complete copy');
  await Promise.all([source.restart(), target.restart()]);
  await offer('resumed', true);
  expect((await pull('resumed')).bytes).toBeLessThan(20 * MIB);
  await commit('resumed');
  expect(readFileSync(target.path('resumed', 'large')).equals(content)).toBe(true);
});

test('the final pass verifies the copy even if the source has not changed', async () => {
  const content = await create('idle', 10);
  await offer('idle', false);
  await pull('idle');
  expect((await pull('idle')).bytes).toBe(0);
  const { data } = stagingPaths(target.fixture.engine.volumes.root, idOf('idle'));
  writeFileSync(join(data, 'large'), randomBytes(10));
  await offer('idle', true);
  await expect(pull('idle')).rejects.toThrow('the copy differs');
  await pull('idle');
  await commit('idle');
  expect(readFileSync(target.path('idle', 'large'))).toEqual(content);
});

test('both ends check which node the other one is', async () => {
  await create('private', 10);
  await offer('private', false, 'another');
  await expect(pull('private')).rejects.toThrow('not offered to this node');
  await offer('private', false);
  await expect(pull('private', { nodeId: 'another' })).rejects.toThrow(
    'connected to node source, but expected node another',
  );
});

test('a full target disk is reported and creates no volume', async () => {
  await create('huge', 4 * MIB);
  const transfers = join(target.fixture.engine.volumes.root, '.transfers');
  mount({ source: 'tmpfs', target: transfers, type: 'tmpfs', data: 'size=1m' });
  try {
    await offer('huge', true);
    await expect(pull('huge')).rejects.toMatchObject({ code: 'resource_exhausted' });
    await expect(commit('huge')).rejects.toThrow('no complete copy');
    await target.volumes.discardAll();
    expect(readdirSync(transfers)).toEqual([]);
  } finally {
    unmount(transfers);
  }
  expect(existsSync(target.path('huge'))).toBe(false);
});

test('only tasks may run on a volume that is moved, and none during the final pass', async () => {
  await create('busy', 10);
  await offer('busy', true);
  const plain = await startOn('busy', 'plain');
  await expect(pull('busy')).rejects.toThrow('running container plain');
  await expect(offer('busy', false)).rejects.toThrow('running container plain');
  await source.fixture.remove(plain);
  const task = await startOn('busy', 'app.1', { [TASK_ID_LABEL]: 't1' });
  await offer('busy', false);
  await expect(offer('busy', true)).rejects.toThrow('running container app.1');

  const host = new HostQueryHandler(source.fixture.engine, undefined, { volumes: source.volumes });
  const remove = { ask: 'removeVolume', volume: 'busy', withEndedTasks: true } as const;
  await expect(host.handle(remove)).rejects.toThrow('volume is in use');
  await source.fixture.engine.containers.kill(task);
  await host.handle(remove);
  expect(source.reports.at(-1)?.volumes.map(({ name }) => name)).not.toContain('busy');
});

test('a snapshot runs its hooks and can be staged, as can a tar archive', async () => {
  const content = await create('saved', 100_000);
  chownSync(source.path('saved'), 70, 71);
  const container = await startOn('saved', 'hooked');
  const snapshot = async (script: string): Promise<Buffer> => {
    const hooks = [{ container, before: ['sh', '-c', script], timeoutMs: 10_000 }];
    const request = { kind: 'snapshotVolumes' as const, volumes: ['saved'], hooks, freezeTimeoutMs: 20_000 };
    return buffer(await source.volumes.snapshot(request, Readable.from([]), new AbortController().signal));
  };
  await expect(snapshot('echo no dump; exit 3')).rejects.toThrow(
    '"sh -c echo no dump; exit 3" in container hooked exited with code 3: no dump',
  );
  const records = new TreeRecordReader()
    .push(await snapshot('echo dump > /data/dump'))
    .filter(({ type }) => type !== 'volume' && type !== 'summary');
  const inputs = {
    tree: Readable.from([Buffer.concat(records.map(encodeTreeRecord))]),
    tar: await source.fixture.engine.volumes.readFile('saved', { path: '/', asTar: true }),
  };
  for (const format of ['tar', 'tree'] as const) {
    await target.volumes.stage({ kind: 'stageVolume', ...idOf(format), format }, inputs[format]);
    await commit(format);
    expect(statSync(target.path(format))).toMatchObject({ uid: 70, gid: 71 });
    expect(readFileSync(target.path(format, 'large')).equals(content)).toBe(true);
    expect(readFileSync(target.path(format, 'dump'), 'utf8')).toBe('dump\n');
  }
});

test('an image that is saved by digest is loaded with its digest and tag, unless the tag is taken', async () => {
  const [from, to] = [source.fixture.engine.images, target.fixture.engine.images];
  const { id, manifestDigest } = await from.inspect('busybox');
  const pinned = `busybox:latest@${manifestDigest}`;
  await loadImage(to, await saveImage(from, pinned));
  expect(await to.inspect(pinned)).toMatchObject({ id, tags: ['busybox:latest'] });
  const newer = await to.importRootfs(
    await source.fixture.engine.volumes.readFile('private', { path: '/', asTar: true }),
    {
      reference: 'busybox:latest',
    },
  );
  await loadImage(to, await saveImage(from, pinned));
  expect([(await to.inspect('busybox')).id, (await to.inspect(pinned)).id]).toEqual([newer, id]);
});
