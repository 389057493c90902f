import { afterEach, beforeEach, expect, test } from 'vitest';

import type { Client } from '@skep/contract';

import { FakeCluster, type FakeManager } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

let cluster: FakeCluster;
let manager: FakeManager;
let server: TestApiServer;
let api: Client;

beforeEach(async () => {
  cluster = new FakeCluster();
  manager = cluster.first;
  server = await TestApiServer.start(manager);
  api = server.local();
  addNode('builder');
  addNode('other');
});

afterEach(() => server.stop());

function addNode(id: string): void {
  cluster.commit((tx) =>
    tx.create('node', {
      id,
      spec: { name: id, role: 'worker', availability: 'active' },
      status: { state: 'ready', addr: '127.0.0.1' },
      description: {
        hostname: id,
        platform: { architecture: 'x86_64', os: 'linux' },
        resources: { nanoCpus: 1, memoryBytes: 1 },
        engine: { version: '1' },
      },
    }),
  );
}

/** Reports this build of `app` as the node's only image. */
function reportImage(nodeId: string, build: string, names = ['docker.io/library/app:latest']): void {
  const image = { id: `sha256:${build}`, manifest: `sha256:m${build}`, names, digests: [] };
  const images = [{ ...image, platform: 'linux/amd64', sizeBytes: 1 }];
  manager.imageIndex.record(nodeId, { t: 'images', port: 7946, images });
}

const specOf = (image: string, replicas = 1) => ({
  name: 'web',
  task: { container: { image } },
  mode: { type: 'replicated' as const, replicas },
});
const create = async (image: string): Promise<string> =>
  (await api.call('createService', { body: specOf(image) })).item.spec.task.container.image;
const put = async (image: string, replicas?: number): Promise<string> =>
  (await api.call('putService', { params: { service: 'web' }, query: {}, body: specOf(image, replicas) }))
    .item.spec.task.container.image;

test('pins a tag to its current digest on each write', async () => {
  reportImage('builder', '1');
  const first = await create('app');
  expect(first).toBe('app:latest@sha256:m1');
  reportImage('builder', '2');
  expect(await put(first, 3)).toBe(first);
  expect(await put('app')).toBe('app:latest@sha256:m2');
  reportImage('builder', '3');
  const pull = () => api.call('pullService', { params: { service: 'web' }, query: {} });
  expect(await pull()).toMatchObject({ isNewer: true, image: 'app:latest@sha256:m3' });
  expect(await pull()).toMatchObject({ isNewer: false });
  await api.call('createService', { body: { ...specOf('other'), name: 'unnamed' } });
  reportImage('other', '4', ['docker.io/library/other:latest']);
  expect(await api.call('pullService', { params: { service: 'unnamed' }, query: {} })).toMatchObject({
    image: 'other:latest@sha256:m4',
  });
  // The builder is gone. Another node has the image without its tag.
  manager.imageIndex.forget('builder');
  reportImage('other', '3', []);
  expect(await put('app', 2)).toBe('app:latest@sha256:m3');
});

test('a stack deploys the latest build, and its plan shows the change', async () => {
  const source = 'services:\n  web:\n    image: app\n';
  const deploy = () => api.call('deployStack', { params: { stack: 'shop' }, body: { source } });
  reportImage('builder', '1');
  await deploy();
  reportImage('builder', '2');
  const plan = await api.call('planStack', { params: { stack: 'shop' }, body: { source } });
  expect(plan.actions.flatMap(({ changes }) => changes)).toEqual([
    { path: 'task.container.image', before: 'app:latest@sha256:m1', after: 'app:latest@sha256:m2' },
  ]);
  expect((await deploy()).plan.planId).toBe(plan.planId);
});

test('rejects an ambiguous tag unless the service already uses it', async () => {
  await create('app');
  reportImage('builder', '1');
  reportImage('other', '2');
  expect(await put('app', 2)).toBe('app');
  await expect(api.call('createService', { body: { ...specOf('app'), name: 'new' } })).rejects.toMatchObject({
    code: 'failed_precondition',
    message: expect.stringContaining('1 on builder; 2 on other') as string,
    details: { reason: 'image.ambiguous' },
  });
  expect(manager.view((tx) => tx.count('service'))).toBe(1);
});
