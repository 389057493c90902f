import { until } from '@skep/kernel/testing';
import { afterEach, beforeEach, expect, test } from 'vitest';

import type { StreamRequest } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';

import { FakeCluster } from './fake-cluster.ts';
import { FakeStream } from './fake-stream.ts';
import { TestApiServer, type TestSocket } from './test-api-server.ts';

const POSITION = { id: 's1', from: 0, to: 0, typed: 0 };

let cluster: FakeCluster;
let leader: TestApiServer;
let follower: TestApiServer;
let requests: StreamRequest[];
let sources: FakeStream[];

beforeEach(async () => {
  cluster = new FakeCluster(2);
  requests = [];
  sources = [];
  for (const manager of cluster.managers) {
    manager.streams = (request) => {
      const source = new FakeStream();
      requests.push(request);
      sources.push(source);
      return source;
    };
  }
  cluster.commit((tx) => {
    tx.create('task', {
      id: 't1',
      serviceId: 'svc',
      serviceName: 'web',
      slot: 1,
      nodeId: cluster.first.nodeId,
      spec: { container: { image: 'busybox:1' } },
      specVersion: 1,
      status: { state: 'running', atMs: tx.nowMs, message: 'running' },
      desiredState: 'running',
      networks: [],
    });
  });
  leader = await TestApiServer.start(cluster.first);
  follower = await TestApiServer.start(cluster.managers[1]!);
});

afterEach(async () => {
  await follower.stop();
  await leader.stop();
});

async function open(
  server: TestApiServer,
  headers: Record<string, string>,
  startFields: Record<string, unknown> = {},
  path = '/tasks/t1/exec',
): Promise<TestSocket> {
  const socket = await server.socket(path, headers).open();
  const before = sources.length;
  socket.send({ t: 'start', cols: 80, rows: 24, keep: true, ...startFields });
  await until('the node has the request', () => sources.length > before);
  return socket;
}

const auditOfExecs = (action = 'task.exec'): unknown[] =>
  cluster.first
    .historyAfter(0)
    .map(({ record }) => record)
    .filter((record) => record.type === 'audit' && record.action === action);

test('a session resumes through another manager for the same owner and is audited once', async () => {
  const bearer = await leader.bearer('deployer');
  const first = await open(leader, bearer);
  sources[0]!.emit({ type: 'shell', place: POSITION });
  expect(await first.frame('started')).toMatchObject({ session: POSITION, node: 'manager-1' });
  first.send({ t: 'ack', bytes: 70 });
  await until('the node has the input', () => sources[0]!.sent.length === 1);
  expect(sources[0]!.sent).toEqual([{ type: 'shown', bytes: 70 }]);
  first.ws.terminate();
  await until('the stream is closed', () => sources[0]!.isClosed);
  expect(sources[0]!.sent).not.toContainEqual({ type: 'hangUp' });

  const second = await open(follower, bearer, { resume: { session: 's1', seen: 70 } });
  sources[1]!.emit({ type: 'shell', place: { ...POSITION, from: 70, to: 90, typed: 3 } });
  expect(await second.frame('started')).toMatchObject({ session: { from: 70, typed: 3 } });
  const [initial, resumed] = requests.flatMap((request) => (request.kind === 'exec' ? [request.shell] : []));
  expect(initial).toMatchObject({ ownerName: expect.stringMatching(/^token:/) });
  expect(initial).not.toHaveProperty('resume');
  expect(resumed).toEqual({ ...initial, resume: { id: 's1', seen: 70 } });
  expect(auditOfExecs()).toHaveLength(1);
});

test('revoking the token ends the session and rejects a new attach', async () => {
  const bearer = await leader.bearer('deployer');
  const socket = await open(leader, bearer);
  sources[0]!.emit({ type: 'shell', place: POSITION });
  await socket.frame('started');
  cluster.commit((tx) => {
    for (const { id } of tx.list('apiToken')) {
      tx.remove('apiToken', id);
    }
  });
  await until('the shell is ended', () => sources[0]!.sent.some(({ type }) => type === 'hangUp'));
  const rejected = follower.socket('/tasks/t1/exec', bearer);
  await until('it is refused', () => rejected.refusal !== undefined);
  expect(rejected.refusal?.status).toBe(401);
});

test('distinguishes a closed, a taken-over and an ended session', async () => {
  const bearer = await leader.bearer('deployer');
  const closed = await open(leader, bearer);
  sources[0]!.emit({ type: 'shell', place: POSITION });
  await closed.frame('started');
  closed.send({ t: 'close' });
  await until('the node has the input', () => sources[0]!.sent.length === 1);
  expect(sources[0]!.sent).toEqual([{ type: 'hangUp' }]);
  sources[0]!.emit({ type: 'exit', exitCode: 129 });
  sources[0]!.end();
  expect(await closed.frame('exit')).toMatchObject({ code: 129 });
  await until('it is closed', () => closed.closeCode !== undefined);
  expect(closed.frames.some(({ t }) => t === 'err')).toBe(false);

  const taken = await open(leader, bearer);
  sources[1]!.end();
  expect(await taken.frame('err')).toMatchObject({ code: 'taken' });
  const gone = await open(leader, bearer, { resume: { session: 's1', seen: 0 } });
  sources[2]!.end(new SwarmError('unavailable', 'this shell has ended', { details: { code: 'not_found' } }));
  expect(await gone.frame('err')).toMatchObject({ code: 'not_found' });
});

test('resuming a session of an ended task returns its last output, and a new session is rejected', async () => {
  const bearer = await leader.bearer('deployer');
  cluster.commit((tx) => {
    tx.patch('task', 't1', { status: { state: 'failed', atMs: tx.nowMs, message: 'exited' } });
  });
  const resumed = await open(leader, bearer, { resume: { session: 's1', seen: 0 } });
  sources[0]!.emit({ type: 'shell', place: POSITION });
  sources[0]!.emit({ type: 'output', channel: 'stdout', data: Buffer.from('bye') });
  sources[0]!.emit({ type: 'exit', exitCode: 137 });
  sources[0]!.end();
  expect(await resumed.frame('exit')).toMatchObject({ code: 137 });
  expect(Buffer.concat(resumed.binary).toString()).toBe('bye');
  const late = await leader.socket('/tasks/t1/exec', bearer).open();
  late.send({ t: 'start', keep: true });
  expect(await late.frame('err')).toMatchObject({ code: 'failed_precondition' });
});

test('container exec requires host.privileges, is resumable and is audited', async () => {
  const path = '/nodes/manager-1/containers/db/exec';
  const bearer = await leader.bearer('deployer');
  const denied = follower.socket(path, bearer);
  await until('it is refused', () => denied.refusal !== undefined);
  expect(denied.refusal?.status).toBe(403);
  cluster.commit((tx) => tx.patch('cluster', cluster.clusterId, { deployerRights: ['host.privileges'] }));
  const first = await open(follower, bearer, { cmd: ['psql', '--password=x'] }, path);
  sources[0]!.emit({ type: 'shell', place: POSITION });
  expect(await first.frame('started')).toMatchObject({
    container: 'db',
    node: 'manager-1',
    session: POSITION,
  });
  first.ws.terminate();
  await until('the stream is closed', () => sources[0]!.isClosed);
  const second = await open(leader, bearer, { resume: { session: 's1', seen: 4 } }, path);
  expect(requests).toMatchObject([
    { kind: 'host', open: { kind: 'containerExec', container: 'db', command: ['psql', '--password=x'] } },
    { kind: 'host', open: { shell: { resume: { id: 's1', seen: 4 } } } },
  ]);
  expect(auditOfExecs('container.exec')).toMatchObject([
    { target: { kind: 'container', name: 'db' }, detail: 'on manager-1: command psql' },
  ]);
  cluster.commit((tx) => tx.patch('cluster', cluster.clusterId, { deployerRights: [] }));
  expect(await second.frame('err')).toMatchObject({ code: 'permission_denied' });
  await until('the shell is ended', () => sources[1]!.sent.some(({ type }) => type === 'hangUp'));
});

test("passes through the node's error code for a container exec", async () => {
  const bearer = await leader.bearer('admin');
  const socket = await open(leader, bearer, { keep: false }, '/nodes/manager-1/containers/gone/exec');
  const error = new SwarmError('unavailable', 'No such container: gone', { details: { code: 'not_found' } });
  sources[0]!.end(error);
  expect(await socket.frame('err')).toMatchObject({ code: 'not_found', message: 'No such container: gone' });
});

test('audits a command with a malformed or very long program name', async () => {
  const bearer = await leader.bearer('deployer');
  for (const program of ['/bin/\ud800/../sh', `/${'./'.repeat(20_000)}bin/sh`]) {
    await open(follower, bearer, { keep: false, cmd: [program] });
  }
  expect(auditOfExecs()).toMatchObject([
    { detail: 'command /bin/\ufffd/../sh' },
    { detail: expect.stringMatching(/^command \/\.\/.{253}$/) },
  ]);
});
