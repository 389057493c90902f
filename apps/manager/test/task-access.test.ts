import { request } from 'node:http';

import { until } from '@skep/kernel/testing';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { MASKED_VALUE } from '@skep/contract';
import type { StreamRequest } from '@skep/controlplane';
import { SESSION_LEVEL, SESSION_LEVEL_LABEL } from '@skep/model';

import { FakeCluster } from './fake-cluster.ts';
import { FakeStream } from './fake-stream.ts';
import { TestApiServer } from './test-api-server.ts';

const FILE_REQUESTS = [
  ['GET', 'stat', 'task.read'],
  ['GET', 'file', 'task.read'],
  ['GET', 'archive', 'task.read'],
  ['PUT', 'file', 'task.write'],
  ['PUT', 'archive', 'task.write'],
] as const;

let cluster: FakeCluster;
let server: TestApiServer;
let requests: StreamRequest[];
let source: FakeStream;

beforeEach(async () => {
  cluster = new FakeCluster(1);
  requests = [];
  source = new FakeStream();
  cluster.first.streams = (opened) => {
    requests.push(opened);
    return source;
  };
  cluster.commit((tx) => {
    tx.create('node', {
      id: 'one',
      spec: { name: 'one', role: 'worker', availability: 'active' },
      status: { state: 'ready', addr: '127.0.0.1' },
      description: {
        hostname: 'one',
        platform: { architecture: 'x86_64', os: 'linux' },
        resources: { nanoCpus: 1, memoryBytes: 1 },
        engine: { version: '0.3.0', labels: { [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL) } },
      },
    });
    const spec = { container: { image: 'busybox:1' } };
    const status = { state: 'running', atMs: tx.nowMs, message: '' } as const;
    const task = {
      serviceId: 'svc',
      serviceName: 'web',
      nodeId: 'one',
      spec,
      specVersion: 1,
      status,
      desiredState: 'running' as const,
      networks: [],
    };
    tx.create('task', { ...task, id: 't1', slot: 1 });
    tx.create('task', { ...task, id: 't2', slot: 2, spec: { ...spec, networks: [{ target: 'host' }] } });
    const starting = { ...status, state: 'starting', container: { containerId: 'c4' } } as const;
    tx.create('task', { ...task, id: 't4', slot: 4, status: starting });
    tx.create('task', { ...task, id: 't5', slot: 5, status: { ...starting, state: 'ready' } });
    const actor = { name: 'user:ada', from: '192.0.2.1', via: 'cli' } as const;
    const oneOff = { serviceId: 'svc', actor, env: ['PASSWORD=PLANTED'] };
    tx.create('task', { ...task, id: 't3', serviceId: 't3', slot: 1, oneOff });
  });
  server = await TestApiServer.start(cluster.first);
});

afterEach(() => server.stop());

const audit = () =>
  cluster.first
    .historyAfter(0)
    .map(({ record }) => record)
    .filter((record) => record.type === 'audit')
    .filter(({ action }) => action.startsWith('task.'));

const revokeTokens = () =>
  cluster.commit((tx) => tx.list('apiToken').forEach(({ id }) => tx.remove('apiToken', id)));

async function forward(taskId: string) {
  const socket = await server.socket(`/tasks/${taskId}/port-forward`, await server.bearer('deployer')).open();
  socket.send({ t: 'start', port: 80 });
  return socket;
}

test.each(['viewer', 'operator'] as const)(
  'the role %s may neither forward ports nor copy files',
  async (role) => {
    const headers = await server.bearer(role);
    const socket = server.socket('/tasks/t1/port-forward', headers);
    await until(() => socket.refusal !== undefined);
    expect(socket.refusal?.status).toBe(403);
    for (const [method, name, action] of FILE_REQUESTS) {
      const options = method === 'PUT' ? { headers, raw: 'data' } : { headers };
      const { status } = await server.request(method, `/api/v1/tasks/t1/${name}?path=/data`, options);
      expect([method, name, status]).toEqual([method, name, 403]);
      await until(`${action} is audited`, () => audit().some((entry) => entry.action === action));
    }
    expect(audit().map(({ outcome }) => outcome)).not.toContain('ok');
    expect(requests).toEqual([]);
  },
);

test('forwarding to a task on the host network requires host.network', async () => {
  expect(await (await forward('t2')).frame('err')).toMatchObject({ code: 'permission_denied' });
  expect(requests).toEqual([]);
  await server.local().call('patchCluster', { body: { deployerPermissions: ['host.network'] } });
  await forward('t2');
  await until(() => requests.length === 1);
  expect(requests).toMatchObject([{ open: { taskId: 't2', allowsHostNetwork: true } }]);
});

test.each([
  ['exec', { cmd: ['sh'], tty: false }],
  ['port-forward', { port: 80 }],
])('%s reaches a task that waits for its checks, but not one that has not started', async (path, frame) => {
  const open = async (taskId: string) => {
    const socket = await server.socket(`/tasks/${taskId}/${path}`, await server.bearer('deployer')).open();
    socket.send({ t: 'start', ...frame });
    return socket;
  };
  expect(await (await open('t5')).frame('err')).toMatchObject({ code: 'failed_precondition' });
  await open('t4');
  await until(() => requests.length === 1);
  expect(JSON.stringify(requests)).toContain('"taskId":"t4"');
});

test('a forwarded connection ends with its token', async () => {
  const socket = await forward('t1');
  source.emit({ type: 'output', channel: 'stdout', data: new Uint8Array() });
  await socket.frame('started');
  expect(requests).toMatchObject([{ open: { allowsHostNetwork: false } }]);
  revokeTokens();
  await until(() => source.isClosed && socket.closeCode !== undefined);
});

test.each(['GET', 'PUT'])('a copy with %s fails when its token is revoked', async (method) => {
  const headers = await server.bearer('deployer');
  const copy = request(`${server.origin}/api/v1/tasks/t1/archive?path=/data`, { method, headers });
  let hasStarted = false;
  let hasFailed = false;
  const fail = (): void => {
    hasFailed = true;
  };
  copy.on('error', fail).on('response', (response) => {
    hasStarted = true;
    response.on('error', fail).resume();
  });
  if (method === 'PUT') {
    copy.write('part');
  } else {
    source.emit({ type: 'output', channel: 'stdout', data: Buffer.from('part') });
    copy.end();
  }
  await until(() => hasStarted || source.sent.length > 0);
  revokeTokens();
  await until(() => source.isClosed && hasFailed);
  expect(source.sent).not.toContainEqual({ type: 'stdinEnd' });
});

test.each(['viewer', 'admin'] as const)(
  'the role %s never reads the variables of a one-off task',
  async (role) => {
    await server.local().call('patchCluster', { body: { maskSensitiveValues: false } });
    const headers = await server.bearer(role);
    for (const path of ['/tasks/t3', '/tasks?oneOff=true']) {
      const { text } = await server.request('GET', `/api/v1${path}`, { headers });
      expect(text).toContain(`PASSWORD=${MASKED_VALUE}`);
      expect(text).not.toMatch(/PLANTED|192\.0\.2\.1/);
    }
  },
);

test('the audit log does not name a one-off task as a replica', async () => {
  await forward('t3');
  await until(() => audit().length === 1);
  expect(audit()).toMatchObject([{ action: 'task.portForward', target: { id: 't3', name: 'web.run' } }]);
});
