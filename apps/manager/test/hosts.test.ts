import { request as httpRequest } from 'node:http';

import type { HostRequest } from '@skep/wire';
import { afterEach, beforeEach, expect, test } from 'vitest';

import type { StreamRequest } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';

import { FakeCluster } from './fake-cluster.ts';
import { FakeStream } from './fake-stream.ts';
import { TestApiServer } from './test-api-server.ts';

let cluster: FakeCluster;
let leader: TestApiServer;
let follower: TestApiServer;
/** Requests sent to nodes. */
let requests: { readonly nodeId: string; readonly hostRequest: HostRequest }[];
/** Request handler of each node. A node without a handler never responds. */
let handlers: Record<string, (hostRequest: HostRequest) => unknown>;

const container = {
  image: 'busybox',
  imageId: 'sha256:1',
  command: ['sh'],
  createdAtMs: 1,
  state: 'running',
  exitCode: 0,
  isOomKilled: false,
  error: '',
  startedAtMs: 2,
  finishedAtMs: 0,
  health: 'none',
  labels: {},
  networks: ['bridge'],
  ports: [],
  mounts: [],
};
const image = { createdAtMs: 1, architecture: 'amd64', os: 'linux', labels: {}, digests: [] };
const volume = { driver: 'local', createdAtMs: 1, labels: {}, isAnonymous: false, usedBy: [] };

function streamOf(request: StreamRequest): FakeStream {
  const stream = new FakeStream();
  if (request.kind !== 'host' || request.open.kind !== 'host') {
    throw new SwarmError('unimplemented', 'not in this test');
  }
  const { nodeId, open } = request;
  requests.push({ nodeId, hostRequest: open.question });
  const handler = handlers[nodeId];
  if (handler !== undefined) {
    try {
      const text = JSON.stringify(handler(open.question));
      stream.emit({ type: 'output', channel: 'stdout', data: Buffer.from(text) });
      stream.end();
    } catch (error) {
      const { code, message } = error as SwarmError;
      stream.end(new SwarmError('unavailable', message, { details: { code } }));
    }
  }
  return stream;
}

function addNode(id: string, { state = 'ready' } = {}): void {
  cluster.commit((tx) =>
    tx.create('node', {
      id,
      spec: { name: id, role: 'worker', availability: 'active' },
      status: { state: state as 'ready', addr: '127.0.0.1' },
      description: {
        hostname: id,
        platform: { architecture: 'x86_64', os: 'linux' },
        resources: { nanoCpus: 1, memoryBytes: 1 },
        engine: { version: '1' },
      },
    }),
  );
}

beforeEach(async () => {
  cluster = new FakeCluster(2);
  leader = await TestApiServer.start(cluster.managers[0]!);
  follower = await TestApiServer.start(cluster.managers[1]!);
  requests = [];
  handlers = {};
  cluster.managers.forEach((manager) => {
    manager.streams = streamOf;
  });
  // Only the workers have an agent in these tests.
  cluster.commit((tx) => {
    cluster.managers.forEach(({ nodeId }) =>
      tx.patch('node', nodeId, { status: { state: 'down', addr: '127.0.0.1' } }),
    );
  });
  addNode('one');
  addNode('two');
  cluster.commit((tx) => {
    const task = { container: { image: 'nginx:1.27' } };
    const spec = { name: 'web', task, mode: { type: 'replicated', replicas: 1 } } as const;
    tx.create('service', { id: 's1', spec, specVersion: 1 });
    tx.create('task', {
      id: 't1',
      serviceId: 's1',
      serviceName: 'web',
      slot: 1,
      nodeId: 'one',
      spec: task,
      specVersion: 1,
      status: { state: 'running', atMs: 0, message: '' },
      desiredState: 'running',
      networks: [],
    });
  });
});

afterEach(async () => {
  await Promise.all([leader.stop(), follower.stop()]);
});

test('any manager lists the containers of all nodes, and the missing nodes with a reason', async () => {
  addNode('off', { state: 'down' });
  const labels = {
    'com.docker.swarm.service.id': 's1',
    'com.docker.swarm.service.name': 'web',
    'com.docker.compose.project': 'x',
  };
  handlers = {
    one: () => [{ ...container, id: 'a', name: 'web.1', taskId: 't1', labels }],
    two: () => [
      { ...container, id: 'b', name: 'db', addedLater: 1 },
      {
        ...container,
        id: 'c',
        name: 'app-1',
        state: 'exited',
        labels: { 'com.docker.compose.project': 'app' },
      },
    ],
  };
  const client = follower.client(await leader.bearer('viewer'));
  const all = await client.call('listContainers', {});
  expect(all.items.map(({ name, node }) => [name, node])).toEqual([
    ['app-1', 'two'],
    ['db', 'two'],
    ['web.1', 'one'],
  ]);
  expect(all.items[2]).toMatchObject({ task: { id: 't1', serviceId: 's1', serviceName: 'web' } });
  expect(all.items[1]).not.toHaveProperty('task');
  expect(all.missing.map(({ node, code }) => [node, code])).toEqual([
    ['manager-1', 'down'],
    ['manager-2', 'down'],
    ['off', 'down'],
  ]);
  expect(requests.map(({ nodeId }) => nodeId).sort()).toEqual(['one', 'two']);
  const names = async (query: object): Promise<string[]> =>
    (await client.call('listContainers', { query })).items.map(({ name }) => name);
  expect(await names({ kind: 'compose' })).toEqual(['app-1']);
  expect(await names({ kind: 'plain' })).toEqual(['db']);
  expect(await names({ node: ['one'] })).toEqual(['web.1']);
  expect(await names({ state: 'exited' })).toEqual(['app-1']);
  await expect(names({ node: ['three'] })).rejects.toMatchObject({ code: 'not_found' });
});

test("fetches a task's recent health checks from its node, and none without a container", async () => {
  const probe = { startedAtMs: 1, finishedAtMs: 2, exitCode: 1, output: 'connection refused' };
  handlers = { one: () => [probe] };
  const client = follower.client(await leader.bearer('viewer'));
  const params = { task: 't1' };
  expect(await client.call('getTaskProbes', { params })).toEqual({ probes: [] });
  expect(requests).toEqual([]);
  const status = { state: 'running', atMs: 1, message: '', container: { containerId: 'c1' } } as const;
  cluster.commit((tx) => tx.patch('task', 't1', { status }));
  expect(await client.call('getTaskProbes', { params })).toEqual({ probes: [probe] });
  expect(requests).toEqual([{ nodeId: 'one', hostRequest: { ask: 'probes', container: 'c1' } }]);
  handlers = {
    one: () => {
      throw new SwarmError('not_found', 'there is no container c1');
    },
  };
  await expect(client.call('getTaskProbes', { params })).rejects.toMatchObject({ code: 'not_found' });
});

test('returns partial results when a node fails', async () => {
  handlers = {
    one: () => {
      throw new SwarmError('internal', 'the disk is gone');
    },
    two: () => [{ ...volume, name: 'data' }],
  };
  const { items, missing } = await leader.local().call('listVolumes', { query: { node: ['one', 'two'] } });
  expect(items).toMatchObject([{ name: 'data', node: 'two', isUnused: true }]);
  expect(missing).toEqual([{ nodeId: 'one', node: 'one', code: 'failed', reason: 'the disk is gone' }]);
});

test('lists each image once, with its nodes and services', async () => {
  const nginx = { ...image, id: 'sha256:n', tags: ['nginx:1.27'], layers: [{ digest: 'l1', sizeBytes: 5 }] };
  const user = { containerId: 'a', name: 'web.1', isRunning: true, taskId: 't1' };
  const old = { ...image, id: 'sha256:o', tags: [], layers: [], usedBy: [] };
  handlers = {
    one: () => [{ ...nginx, usedBy: [user] }],
    two: () => [{ ...nginx, tags: ['nginx:1.27', 'mine:1'], usedBy: [] }, old],
  };
  const { items } = await leader.local().call('listImages', {});
  expect(items).toMatchObject([
    {
      tags: ['mine:1', 'nginx:1.27'],
      sizeBytes: 5,
      isUnused: false,
      services: [{ id: 's1', name: 'web' }],
      nodes: [
        { node: 'one', usedBy: [{ serviceName: 'web' }] },
        { node: 'two', usedBy: [] },
      ],
    },
    { id: 'sha256:o', isUnused: true, services: [] },
  ]);
});

test('copies a local-only image by digest and requires a source node for an ambiguous tag', async () => {
  const layers = { layers: [], usedBy: [] };
  const built = { ...image, ...layers, id: 'sha256:aa', manifest: 'sha256:m1', tags: ['app:1'] };
  const other = { ...image, ...layers, id: 'sha256:bb', manifest: 'sha256:m2', tags: ['app:1'] };
  const nodeWithImages = (images: object[]) => (hostRequest: HostRequest) =>
    hostRequest.ask === 'images' ? images : { isDone: true, status: 'Pulled' };
  addNode('three');
  addNode('four');
  handlers = {
    one: nodeWithImages([built]),
    two: nodeWithImages([]),
    three: nodeWithImages([]),
    four: nodeWithImages([built]),
  };
  const admin = follower.client(await leader.bearer('admin'));
  const body = { image: 'app:1', nodes: ['two', 'three'] };
  const { nodes } = await admin.call('pullImage', { body: { ...body, from: '*' } });
  expect(nodes).toMatchObject([
    { node: 'two', isDone: true },
    { node: 'three', isDone: true },
  ]);
  const pulls = () =>
    requests.flatMap(({ hostRequest }) => (hostRequest.ask === 'pullImage' ? [hostRequest] : []));
  const pull = { ask: 'pullImage', image: 'app@sha256:m1', tag: 'app:1', logins: [] };
  expect(pulls()).toEqual([pull, pull]);
  handlers['four'] = nodeWithImages([other]);
  await expect(admin.call('pullImage', { body: { ...body, from: '*' } })).rejects.toThrow(
    'app:1 refers to different images on different nodes: bb on four; aa on one. Select the source node with --from NODE',
  );
  const { items } = await admin.call('listImages', {});
  expect(items).toMatchObject([
    { isInRegistry: false, ambiguousTags: ['app:1'] },
    { isInRegistry: false, ambiguousTags: ['app:1'] },
  ]);
  await admin.call('pullImage', { body: { image: 'app:1', nodes: ['three'], from: 'four' } });
  expect(pulls().at(-1)).toMatchObject({ image: 'app@sha256:m2', tag: 'app:1' });
  const unknown = { image: 'registry.example/app:2', nodes: ['three'], from: '*' };
  await expect(admin.call('pullImage', { body: unknown })).rejects.toThrow(
    /^no node has registry.example\/app:2.*docker push/,
  );
  // Without `from`, each node resolves the image itself.
  await admin.call('pullImage', { body: { image: 'app:1', nodes: ['two'] } });
  expect(pulls().at(-1)).toEqual({ ask: 'pullImage', image: 'app:1', logins: [] });
  const deployer = follower.client(await leader.bearer('deployer'));
  await expect(deployer.call('pullImage', { body: { ...body, from: '*' } })).rejects.toMatchObject({
    code: 'permission_denied',
  });
});

const audit = () =>
  cluster.first
    .historyAfter(0)
    .map(({ record }) => record)
    .filter((record) => record.type === 'audit')
    .filter(({ action }) => !action.startsWith('token.'));

test('only administrators change containers, and node errors are returned and audited', async () => {
  handlers = {
    one: (hostRequest) => {
      if ('container' in hostRequest && hostRequest.container === 'web.1') {
        throw new SwarmError('failed_precondition', 'web.1 runs a task of the service web');
      }
      return null;
    },
  };
  const query = { node: 'one' };
  const admin = follower.client(await leader.bearer('admin'));
  await admin.call('stopContainer', { params: { container: 'db' }, query, body: { timeoutSeconds: 3 } });
  expect(requests).toEqual([
    { nodeId: 'one', hostRequest: { ask: 'stopContainer', container: 'db', timeoutSeconds: 3 } },
  ]);
  await expect(
    admin.call('removeContainer', { params: { container: 'web.1' }, query }),
  ).rejects.toMatchObject({ code: 'failed_precondition' });
  const deployer = follower.client(await leader.bearer('deployer'));
  await expect(deployer.call('startContainer', { params: { container: 'db' }, query })).rejects.toMatchObject(
    { code: 'permission_denied' },
  );
  await expect.poll(() => audit().length).toBe(3);
  expect(audit()).toMatchObject([
    { action: 'container.stop', outcome: 'ok', target: { name: 'db' }, detail: 'on one' },
    { action: 'container.remove', outcome: 'failed', target: { name: 'web.1' } },
    { action: 'container.start', outcome: 'denied', target: { name: 'db' } },
  ]);
});

test('any manager streams container logs to callers with the permission', async () => {
  const source = new FakeStream();
  const opened: StreamRequest[] = [];
  cluster.managers[1]!.streams = (request) => {
    opened.push(request);
    return source;
  };
  const path = '/nodes/one/containers/db/logs/stream';
  const socket = await follower.socket(path, await leader.bearer('admin')).open();
  socket.send({ t: 'start', select: {}, follow: true, tail: 5 });
  const line = { tsNs: '100', stream: 'stderr', text: 'ERROR: lost' } as const;
  source.emit({ type: 'lines', taskId: '', nodeId: 'one', lines: [line] });
  expect(await socket.frame('tasks')).toMatchObject({ add: [[0, 'db', 'db', 0, 'one', 0]] });
  expect(await socket.frame('l')).toMatchObject({ b: [['100', 0, 2, 'E', 'ERROR: lost', 0]] });
  const open = { kind: 'containerLogs', container: 'db', follow: true, tail: 5 };
  expect(opened).toMatchObject([{ kind: 'host', nodeId: 'one', open }]);
  source.end(new SwarmError('unavailable', 'there is none', { details: { code: 'not_found' } }));
  expect(await socket.frame('error')).toMatchObject({ code: 'not_found', message: 'there is none' });
  const denied = follower.socket(path, await leader.bearer('deployer'));
  await expect.poll(() => denied.refusal?.status).toBe(403);
});

test('revoking a permission closes the log streams that require it', async () => {
  const grant = (deployerRights: 'host.privileges'[]): void => {
    cluster.commit((tx) => tx.patch('cluster', cluster.clusterId, { deployerRights }));
  };
  cluster.managers[1]!.streams = () => new FakeStream();
  grant(['host.privileges']);
  const headers = await leader.bearer('deployer');
  const socket = await follower.socket('/nodes/one/containers/db/logs/stream', headers).open();
  socket.send({ t: 'start', select: {}, follow: true });
  grant([]);
  expect(await socket.frame('error')).toMatchObject({ code: 'permission_denied' });
});

test('deployers get the host permissions that the cluster grants', async () => {
  handlers = { one: (hostRequest) => (hostRequest.ask === 'files' ? { files: [], isCut: false } : null) };
  const deployer = follower.client(await leader.bearer('deployer'));
  const listFiles = () =>
    deployer.call('listVolumeFiles', { params: { volume: 'data' }, query: { node: 'one' } });
  await expect(listFiles()).rejects.toThrow(
    /can grant it to deployers: swarm update --deployer-permissions host.paths$/,
  );
  cluster.commit((tx) => tx.patch('cluster', cluster.clusterId, { deployerRights: ['host.paths'] }));
  expect(await listFiles()).toEqual({ path: '/', items: [], isTruncated: false });
  expect((await deployer.call('getMe')).permissions).toContain('volume.read');
  const start = deployer.call('startContainer', { params: { container: 'db' }, query: { node: 'one' } });
  await expect(start).rejects.toThrow(/--deployer-permissions host.paths,host.privileges$/);
  const viewer = follower.client(await leader.bearer('viewer'));
  expect((await viewer.call('getMe')).permissions).not.toContain('volume.read');
});

test('a granted permission also applies to large request bodies', async () => {
  const name = 'n'.repeat(60);
  addNode(name);
  handlers[name] = () => {
    throw new SwarmError('not_found', 'no such image');
  };
  cluster.commit((tx) => tx.patch('cluster', cluster.clusterId, { deployerRights: ['host.privileges'] }));
  const deployer = leader.client(await leader.bearer('deployer'));
  const body = { image: 'nginx:1.27', nodes: Array.from({ length: 300 }, () => name) };
  const { nodes } = await deployer.call('pullImage', { body });
  expect(nodes).toMatchObject([{ node: name, error: { code: 'not_found' } }]);
});

test('plans a prune and removes only objects that are still unused', async () => {
  const stopped = { ...container, id: 'b', name: 'job', state: 'exited' };
  const images = [
    { ...image, id: 'sha256:j', tags: ['job:1', 'job:2'], layers: [], usedBy: [] },
    { ...image, id: 'sha256:n', tags: ['nginx:1.27'], layers: [], usedBy: [] },
  ];
  const volumes = [
    { ...volume, name: 'f00', isAnonymous: true, sizeBytes: 7 },
    { ...volume, name: 'data', sizeBytes: 9 },
  ];
  handlers = {
    one: (hostRequest) => {
      if (hostRequest.ask === 'removeVolume') {
        throw new SwarmError('failed_precondition', 'volume is in use');
      }
      const lists: Partial<Record<HostRequest['ask'], unknown>> = { containers: [stopped], images, volumes };
      return hostRequest.ask === 'removeImage'
        ? { untagged: [], deleted: [] }
        : (lists[hostRequest.ask] ?? null);
    },
  };
  const client = leader.local();
  const safe = await client.call('planPrune', { query: { node: ['one'] } });
  expect(safe.items.map(({ kind }) => kind)).toEqual(['container', 'volume']);
  const plan = await client.call('planPrune', { query: { node: ['one'], keepLocalImages: false } });
  expect(plan.items.map(({ kind, name }) => [kind, name])).toEqual([
    ['container', 'job'],
    ['image', 'job:1'],
    ['volume', 'f00'],
  ]);
  expect(plan.freesBytes).toBe(7);
  requests = [];
  const items = plan.items.map(({ kind, nodeId, id }) => ({ kind, nodeId, id }));
  const unforced = await client.call('pruneHosts', { body: { items: items.slice(1, 2) } });
  expect(unforced.items[0]?.error?.message).toContain('no registry has this image');
  requests = [];
  const { items: results } = await client.call('pruneHosts', { body: { items, force: true } });
  expect(results.map(({ kind, error }) => [kind, error?.code])).toEqual([
    ['container', undefined],
    ['image', undefined],
    ['volume', 'failed_precondition'],
  ]);
  expect(requests.map(({ hostRequest }) => hostRequest)).toMatchObject([
    { ask: 'removeContainer', container: 'b', force: false },
    { ask: 'images' },
    { ask: 'removeImage', image: 'job:1', force: false },
    { ask: 'removeImage', image: 'job:2', force: false },
    { ask: 'removeVolume', volume: 'f00' },
  ]);
  const operator = leader.client(await leader.bearer('operator'));
  await expect(operator.call('pruneHosts', { body: { items } })).rejects.toMatchObject({
    code: 'permission_denied',
  });
});

test('a prune plan excludes a registry image that a service only mounts', async () => {
  cluster.commit((tx) => {
    const task = { container: { image: 'nginx:1.27', imageMounts: [{ image: 'assets:1', target: '/srv' }] } };
    const spec = { name: 'site', task, mode: { type: 'replicated', replicas: 0 } } as const;
    tx.create('service', { id: 's2', spec, specVersion: 1 });
  });
  const images = ['assets', 'unused'].map((name) => ({
    ...image,
    id: `sha256:${name}`,
    tags: [`${name}:1`],
    digests: [`${name}@sha256:${'a'.repeat(64)}`],
    layers: [],
    usedBy: [],
  }));
  handlers = { one: (hostRequest) => (hostRequest.ask === 'images' ? images : []) };
  const plan = await leader.local().call('planPrune', { query: { node: ['one'] } });
  expect(plan.items.map(({ name }) => name)).toEqual(['unused:1']);
});

test('a prune rejects a volume that a service without tasks, or its rollback, has mounted since the plan', async () => {
  const specOf = (source: string) => ({
    name: 'db',
    task: { container: { image: 'db:1', mounts: [{ type: 'volume' as const, source, target: '/data' }] } },
    mode: { type: 'replicated' as const, replicas: 0 },
  });
  cluster.commit((tx) =>
    tx.create('service', { id: 's2', spec: specOf('new'), previousSpec: specOf('old'), specVersion: 1 }),
  );
  handlers = { one: () => null };
  const items = ['new', 'old', 'other'].map((id) => ({ kind: 'volume' as const, nodeId: 'one', id }));
  const results = await leader.local().call('pruneHosts', { body: { items } });
  expect(results.items.map(({ error }) => error?.code)).toEqual([
    'failed_precondition',
    'failed_precondition',
    undefined,
  ]);
});

/** Simulates a node with one file. */
function stubFileStreams(file: { content: Buffer; loseNode?: () => void }): void {
  cluster.managers[1]!.streams = (request) => {
    const stream = new FakeStream();
    const open = request.kind === 'host' ? request.open : undefined;
    if (open?.kind === 'readFile' && open.path === '/a b.txt') {
      stream.emit({ type: 'output', channel: 'stdout', data: file.content });
      stream.end();
    } else if (open?.kind === 'readFile' && open.path === '/half') {
      stream.emit({ type: 'output', channel: 'stdout', data: file.content });
      file.loseNode = () => {
        stream.end(new SwarmError('unavailable', 'the node is gone'));
      };
    } else if (open?.kind === 'writeFile' && open.path === '/full') {
      stream.send = () => {
        stream.end(new SwarmError('unavailable', 'the disk is full', { details: { code: 'too_large' } }));
        return true;
      };
    } else if (open?.kind === 'writeFile') {
      const { send } = stream;
      stream.send = (input) => {
        if (input.type === 'stdinEnd') {
          file.content = Buffer.concat(
            stream.sent.flatMap((one) => (one.type === 'stdin' ? [one.data] : [])),
          );
          stream.end();
        }
        return send.call(stream, input);
      };
    } else {
      stream.end(new SwarmError('unavailable', 'there is none', { details: { code: 'not_found' } }));
    }
    return stream;
  };
}

test('downloads and uploads volume files unchanged through any manager', async () => {
  const file: Parameters<typeof stubFileStreams>[0] = { content: Buffer.from([0, 255, 10]) };
  stubFileStreams(file);
  const headers = await leader.bearer('admin');
  const urlOf = (path: string): string =>
    `${follower.origin}/api/v1/volumes/data/file?node=one&path=${encodeURIComponent(path)}`;
  const download = await fetch(urlOf('a b.txt'), { headers });
  expect(download.headers.get('content-disposition')).toBe("attachment; filename*=UTF-8''a%20b.txt");
  expect(Buffer.from(await download.arrayBuffer())).toEqual(file.content);
  const none = await fetch(urlOf('/none'), { headers });
  expect([none.status, ((await none.json()) as { code: string }).code]).toEqual([404, 'not_found']);
  // A truncated download must fail.
  const half = await fetch(urlOf('/half'), { headers });
  expect(half.status).toBe(200);
  file.loseNode?.();
  await expect(half.arrayBuffer()).rejects.toThrow();
  const body = Buffer.from('{"not": json');
  const put = await fetch(urlOf('/x'), { method: 'PUT', headers, body });
  expect([put.status, await put.json()]).toMatchObject([200, { path: '/x', sizeBytes: body.byteLength }]);
  expect(file.content).toEqual(body);
  const viewer = await fetch(urlOf('a b.txt'), { headers: await leader.bearer('viewer') });
  expect(viewer.status).toBe(403);
  await expect.poll(() => audit().length).toBe(4);
  expect(audit()).toMatchObject([
    { action: 'volume.read', detail: 'on one: /a b.txt' },
    { action: 'volume.read', detail: 'on one: /half' },
    { action: 'volume.write', detail: 'on one: /x, 12 bytes' },
    { action: 'volume.read', outcome: 'denied', target: { kind: 'volume', name: 'data' } },
  ]);
});

test("returns the node's error while a large upload is in progress", async () => {
  stubFileStreams({ content: Buffer.alloc(0) });
  const rejected = await fetch(`${follower.origin}/api/v1/volumes/data/file?node=one&path=/full`, {
    method: 'PUT',
    headers: await leader.bearer('admin'),
    body: Buffer.alloc(8 * 1024 * 1024),
  });
  expect(await rejected.json()).toMatchObject({ code: 'too_large', detail: 'the disk is full' });
});

test('an aborted upload is not logged as a server error', async () => {
  const stream = new FakeStream();
  cluster.managers[1]!.streams = () => stream;
  const upload = httpRequest(`${follower.origin}/api/v1/volumes/data/file?node=one&path=/x`, {
    method: 'PUT',
    headers: await leader.bearer('admin'),
  });
  upload.on('error', () => undefined).write('half');
  await expect.poll(() => stream.sent).toHaveLength(1);
  upload.destroy();
  await expect.poll(() => stream.isClosed).toBe(true);
  expect(follower.logLines.filter((line) => line.includes('request failed'))).toEqual([]);
});

test('updates a service to the current digest of its tag, or reports that it is up to date', async () => {
  const digests = (digest: string): string[] => [`nginx@sha256:${digest}`];
  const used = { ...image, id: 'i1', tags: ['nginx:1.27'], layers: [], usedBy: [] };
  const usedBy = [{ containerId: 'c', name: 'web.1', isRunning: true, taskId: 't1' }];
  let running = 'new';
  handlers = {
    one: ({ ask }) =>
      ask === 'resolveImage' ? { digest: 'sha256:new' } : [{ ...used, digests: digests(running), usedBy }],
  };
  const deployer = follower.client(await leader.bearer('deployer'));
  const pull = () => deployer.call('pullService', { params: { service: 'web' } });
  expect(await pull()).toMatchObject({ isNewer: false, image: 'nginx:1.27@sha256:new' });
  expect(cluster.first.store.view().get('service', 's1')?.specVersion).toBe(1);
  running = 'old';
  const { item, isNewer } = await pull();
  expect([isNewer, item.spec.task.container.image, item.updateStatus?.state]).toEqual([
    true,
    'nginx:1.27@sha256:new',
    'updating',
  ]);
  expect(await pull()).toMatchObject({ isNewer: false });
  // Only a node that runs the service is known to reach its registry.
  expect(new Set(requests.map(({ nodeId }) => nodeId))).toEqual(new Set(['one']));
});
