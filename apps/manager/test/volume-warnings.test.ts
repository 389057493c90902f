import type { HostRequest } from '@skep/wire';
import { afterEach, beforeEach, expect, test } from 'vitest';

import type { Client } from '@skep/contract';
import type { StreamRequest } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';
import type { ServiceSpec } from '@skep/model';

import { FakeCluster } from './fake-cluster.ts';
import { FakeStream } from './fake-stream.ts';
import { TestApiServer } from './test-api-server.ts';

let cluster: FakeCluster;
let server: TestApiServer;
let api: Client;
let requests: (HostRequest & { readonly nodeId: string })[];
/** Returns the response of a node, an error, or undefined for no response. */
let respond: (hostRequest: HostRequest, nodeId: string) => unknown;

function streamOf(request: StreamRequest): FakeStream {
  const stream = new FakeStream();
  if (request.kind === 'host' && request.open.kind === 'host') {
    const { question } = request.open;
    const isImageCheck = question.ask === 'resolveImage';
    requests.push(...(isImageCheck ? [] : [{ ...question, nodeId: request.nodeId }]));
    const response = isImageCheck ? { digest: 'sha256:1' } : respond(question, request.nodeId);
    if (response instanceof SwarmError) {
      stream.end(response);
    } else if (response !== undefined) {
      stream.emit({ type: 'output', channel: 'stdout', data: Buffer.from(JSON.stringify(response)) });
      stream.end();
    }
  }
  return stream;
}

beforeEach(async () => {
  cluster = new FakeCluster();
  cluster.first.streams = streamOf;
  server = await TestApiServer.start(cluster.first);
  api = server.local();
  requests = [];
  respond = () => ({ paths: [] });
  cluster.commit((tx) => {
    tx.patch('cluster', tx.cluster()!.id, { volumeFailover: false });
    for (const id of ['old', 'one']) {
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
      });
    }
  });
});

afterEach(() => server.stop());

const specOf = (image: string, more: Partial<ServiceSpec['task']['container']> = {}): ServiceSpec => ({
  name: 'db',
  task: { container: { image, ...more } },
  mode: { type: 'replicated', replicas: 0 },
});
const addCopy = (name: string, service?: string): unknown =>
  cluster.commit((tx) =>
    tx.create('volume', {
      id: `one/${name}`,
      name,
      nodeId: 'one',
      nodeName: 'one',
      users: service === undefined ? [] : [{ service, slot: 1 }],
    }),
  );

test('a node that does not respond does not fail a change', async () => {
  respond = () => undefined;
  expect(await api.call('createService', { body: specOf('pg:1') })).not.toHaveProperty('warnings');
});

test('a missing external volume blocks plan and deploy until its node reports it', async () => {
  const source = 'services: {db: {image: pg, volumes: ["old:/pg"]}}\nvolumes: {old: {external: true}}\n';
  const request = { params: { stack: 'shop' }, body: { source } };
  const [plan, error] = await Promise.all([
    api.call('planStack', request),
    api.call('deployStack', request).catch((cause: unknown) => cause),
  ]);
  expect(plan.blockers[0]?.message).toContain('docker volume create old');
  expect(error).toMatchObject({ code: 'failed_precondition' });
  expect((await api.call('listServices', {})).items).toEqual([]);
  setTimeout(() => addCopy('old'), 150);
  expect((await api.call('deployStack', request)).plan.warnings).toEqual([]);
});

test('a deploy reports shared volumes once, and the volumes of services that it removes', async () => {
  const deploy = async (services: string): Promise<string[] | undefined> => {
    const body = { source: `services: {${services}}\nvolumes: {data: {}}\n` };
    return (await api.call('deployStack', { params: { stack: 's' }, body })).warnings;
  };
  const user = '{image: pg, volumes: ["data:/pg"]}';
  expect(await deploy(`a: ${user}, b: ${user}`)).toEqual([expect.stringContaining('s_a, s_b share')]);
  addCopy('s_data', 's_a');
  expect(await deploy('c: {image: web}')).toContainEqual(expect.stringContaining('s_data stays on one'));
});

test('a bound copy, the only copy and the volume of a plugin are removed only by force', async () => {
  const mounts = [{ type: 'volume', source: 'bound', target: '/data' } as const];
  await api.call('createService', { body: specOf('pg:1', { mounts }) });
  addCopy('bound', 'db');
  ['only', 'shared'].forEach((name) => addCopy(name));
  cluster.commit((tx) =>
    tx.patch('volume', 'one/shared', { observed: { storage: 'network', copyId: 'c', hasData: true } }),
  );
  const shared = {
    name: 'shared',
    driver: 'rclone',
    createdAtMs: 1,
    labels: {},
    isAnonymous: false,
    usedBy: [],
  };
  respond = ({ ask }) => (ask === 'volumes' ? [shared] : null);
  const removed = () => requests.filter(({ ask }) => ask === 'removeVolume');
  for (const [volume, risk] of Object.entries({ bound: 'service db', only: 'only copy', shared: 'rclone' })) {
    requests = [];
    await expect(api.call('removeVolume', { params: { volume }, query: { node: 'one' } })).rejects.toThrow(
      risk,
    );
    expect(removed()).toEqual([]);
    await api.call('removeVolume', { params: { volume }, query: { node: 'one', force: true } });
    expect(removed()).toHaveLength(1);
  }
});

const builtImage = (name: string) => ({
  id: `sha256:${name}`,
  tags: [`${name}:1`],
  digests: [],
  isInRegistry: false,
  layers: [],
  usedBy: [],
  createdAtMs: 1,
  architecture: 'amd64',
  os: 'linux',
  labels: {},
});

async function useImages(holders: readonly string[]): Promise<void> {
  await api.call('createService', { body: specOf('previous:1') });
  await api.call('putService', { params: { service: 'db' }, query: {}, body: specOf('current:1') });
  respond = ({ ask }, nodeId) => {
    const images = holders.includes(nodeId) ? ['previous', 'current', 'unused'].map(builtImage) : [];
    return ask === 'removeImage' ? { untagged: [], deleted: [] } : ask === 'images' ? images : [];
  };
}

async function removeImage(image: string, query: { node?: string[]; force?: boolean }): Promise<string> {
  const { nodes } = await api.call('removeImage', { params: { image }, query });
  return nodes.flatMap(({ error }) => error?.message ?? []).join();
}

test('the last copy of an image that a service or its rollback needs is removed only by force', async () => {
  await useImages(['one', 'old']);
  expect(await removeImage('current:1', { node: ['one'] })).toBe('');
  requests = [];
  expect(await removeImage('current:1', {})).toContain('service db needs current:1');
  expect(await removeImage('previous:1', {})).toContain('a rollback of service db needs');
  expect(
    requests.filter(({ ask, nodeId }) => ask === 'removeImage' && ['one', 'old'].includes(nodeId)),
  ).toEqual([]);
  expect(await removeImage('unused:1', {})).toBe('');
  expect(await removeImage('current:1', { force: true })).toBe('');
});

test.each([
  { imageMounts: [{ image: 'unused:1', target: '/a' }] },
  { hooks: { preStart: [{ image: 'unused:1' }] } },
])('the image in %j is protected from prune and removal', async (settings) => {
  await useImages(['one']);
  await api.call('createService', { body: { ...specOf('current:1', settings), name: 'site' } });
  expect((await api.call('planPrune', { query: { keepLocalImages: false } })).items).toEqual([]);
  expect(await removeImage('unused:1', {})).toContain('service site needs unused:1');
});

test('a pushed image is still needed by a service that is pinned to its local digest', async () => {
  const [manifest, pushed] = [`sha256:${'1'.repeat(64)}`, `sha256:${'2'.repeat(64)}`];
  await api.call('createService', { body: specOf(`app:1@${manifest}`) });
  const image = { ...builtImage('app'), manifest, digests: [`app@${pushed}`], isInRegistry: true };
  respond = ({ ask }) => (ask === 'images' ? [image] : []);
  expect(await removeImage('app:1', {})).toContain('service db needs app:1');
});

test('a prune neither offers nor removes needed images, and checks bindings at removal', async () => {
  await useImages(['one']);
  const { items: offered } = await api.call('planPrune', { query: { keepLocalImages: false } });
  expect(offered.map(({ name }) => name)).toEqual(['unused:1']);
  const mounts = [{ type: 'volume' as const, source: 'data', target: '/data' }];
  await api.call('createService', { body: { ...specOf('current:1', { mounts }), name: 'late' } });
  addCopy('data', 'late');
  const items = [
    { kind: 'image' as const, nodeId: 'one', id: 'sha256:previous' },
    { kind: 'volume' as const, nodeId: 'one', id: 'data' },
  ];
  const result = await api.call('pruneHosts', { body: { items, force: true } });
  expect(result.items.map(({ error }) => error?.message)).toEqual([
    'a rollback of service db needs it',
    'service late is bound to this volume',
  ]);
});
