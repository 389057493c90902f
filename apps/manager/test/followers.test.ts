import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { PERMISSIONS } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import type { Node } from '@skep/model';

import { handleForwarded } from '../src/forwarding/forwarded.ts';
import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const SECRET = { name: 's', data: 'eA==' };

let cluster: FakeCluster;
let leader: TestApiServer;
let follower: TestApiServer;

beforeEach(async () => {
  cluster = new FakeCluster(2);
  const [first, second] = cluster.managers;
  leader = await TestApiServer.start(first!);
  follower = await TestApiServer.start(second!);
});

afterEach(async () => {
  await Promise.all([leader.stop(), follower.stop()]);
});

test('a follower forwards writes as the same principal and serves reads locally', async () => {
  const headers = await leader.bearer('deployer');
  const created = await follower.request('POST', '/api/v1/secrets', { headers, body: SECRET });
  expect(created.status).toBe(201);
  expect(Number(created.headers.get('x-skep-rev'))).toBe(cluster.logIndex);
  expect(cluster.managers[1]!.forwarded).toHaveLength(1);
  const read = await follower.request('GET', '/api/v1/secrets/s', { headers });
  expect(read.json).toMatchObject({ spec: { name: 's' } });
  expect(cluster.managers[1]!.forwarded).toHaveLength(1);
  const audit = cluster.first
    .historyAfter(0)
    .find(({ record }) => record.type === 'audit' && record.action === 'secret.create');
  expect(audit?.record).toMatchObject({ actor: { from: '127.0.0.1', via: 'api' } });
});

test('a write of the console that is resent is applied once, also by the next leader', async () => {
  const task = { container: { image: 'nginx' } };
  await leader
    .local()
    .call('createService', { body: { name: 'web', task, mode: { type: 'replicated', replicas: 1 } } });
  // A tracing proxy gives all requests of a page the same IDs.
  const traced = { traceparent: `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`, 'x-request-id': 'same-request' };
  const own = { ...(await leader.bearer('admin')), 'x-requested-with': 'console', ...traced };
  const restart = async (server: TestApiServer, id: string) => {
    const headers = { ...own, 'x-skep-write-id': id };
    return (await server.request('POST', '/api/v1/services/web/restart', { headers, body: {} })).status;
  };
  const gate = Promise.withResolvers<undefined>();
  cluster.gate = gate.promise;
  const copies = [restart(leader, 'request-1'), restart(follower, 'request-1')];
  const rejected = await Promise.race(copies);
  gate.resolve(undefined);
  expect((await Promise.all(copies)).toSorted((a, b) => a - b)).toEqual([200, rejected]);
  expect(rejected).toBeGreaterThanOrEqual(400);
  cluster.elect(cluster.managers[1]);
  expect([await restart(follower, 'request-1'), await restart(follower, 'request-2')]).toEqual([
    rejected,
    200,
  ]);
  expect(cluster.first.view((tx) => tx.byName('service', 'web'))?.spec.task.forceUpdate).toBe(2);
  // An empty header is no ID, so these writes are not copies of each other.
  expect([await restart(follower, ''), await restart(follower, '')]).toEqual([200, 200]);
});

test('a write without `rev` in its body also names the log index that the follower must wait for', async () => {
  const password = 'correct horse battery';
  await leader.local().call('createUser', { body: { name: 'ada', role: 'admin', password } });
  const opened = await follower.request('POST', '/api/v1/session', { body: { username: 'ada', password } });
  expect(opened.json).not.toHaveProperty('rev');
  expect(opened.headers.get('x-skep-rev')).toBe(String(cluster.logIndex));
  const cookie = opened.headers.get('set-cookie')?.split(';')[0] ?? '';
  const headers = { cookie, 'x-requested-with': 'console' };
  const closed = await follower.request('DELETE', '/api/v1/session', { headers });
  expect(closed.status).toBeLessThan(300);
  expect(closed.headers.get('x-skep-rev')).toBe(String(cluster.logIndex));
});

test('a client gets all of its permissions, in local and forwarded requests', async () => {
  const headers = await leader.bearer('admin');
  const expected = { permissions: PERMISSIONS, allPermissions: PERMISSIONS };
  expect((await follower.request('GET', '/api/v1/me', { headers })).json).toMatchObject(expected);
  expect((await follower.request('POST', '/api/v1/session/extend', { headers })).json).toMatchObject(
    expected,
  );
  expect(cluster.managers[1]!.forwarded).toHaveLength(1);
});

test("passes the leader's errors through unchanged", async () => {
  const headers = await leader.bearer('deployer');
  await follower.request('POST', '/api/v1/secrets', { headers, body: SECRET });
  const conflict = await follower.request('POST', '/api/v1/secrets', { headers, body: SECRET });
  expect([conflict.status, follower.problem(conflict).code]).toEqual([409, 'name_conflict']);
  expect(conflict.headers.get('content-type')).toContain('application/problem+json');
  const denied = await follower.request('POST', '/api/v1/users', {
    headers,
    body: { name: 'x', role: 'admin', password: 'correct horse battery' },
  });
  expect(denied.status).toBe(403);
});

test('names the leader to upgrade if it does not support a request', async () => {
  const headers = await leader.bearer('deployer');
  const problem = { code: 'not_found', detail: 'unknown API route', details: { reason: 'unknown_route' } };
  const body = Buffer.from(JSON.stringify(problem));
  cluster.managers[1]!.forward = () => Promise.resolve({ status: 404, headers: {}, body });
  const response = await follower.request('POST', '/api/v1/secrets/s/rotate', {
    headers,
    body: { data: 'eA==' },
  });
  expect(follower.problem(response)).toMatchObject({
    code: 'unimplemented',
    detail: 'the leader runs an older version that does not support this request; upgrade manager-1',
  });
});

test('sign-in works on any manager', async () => {
  await follower.local().call('createUser', {
    body: { name: 'ada', role: 'admin', password: 'correct horse battery' },
  });
  const signedIn = await follower.request('POST', '/api/v1/session', {
    body: { username: 'ada', password: 'correct horse battery' },
  });
  expect(signedIn.status).toBe(201);
  const cookie = signedIn.headers.getSetCookie()[0]!.split(';')[0]!;
  const elsewhere = await leader.request('GET', '/api/v1/me', { headers: { cookie } });
  expect(elsewhere.json).toMatchObject({ principal: 'user:ada' });
});

test('forwards requests for replication progress to the leader', async () => {
  const headers = await leader.bearer('viewer');
  const rev = cluster.logIndex;
  const raft = await follower.request('GET', '/api/v1/cluster/raft/progress', { headers });
  expect(raft.json).toMatchObject({
    isLeader: true,
    members: [{ matchIndex: rev }, { matchIndex: rev }],
  });
  const own = await follower.request('GET', '/api/v1/cluster/raft', { headers });
  expect([own.json, own.text.includes('matchIndex')]).toMatchObject([{ isLeader: false }, false]);
});

test('a client cannot forge a forwarded request', async () => {
  const forged = Buffer.from(
    JSON.stringify({ kind: 'local', id: 'x', name: 'x', role: 'admin', from: 'x', via: 'api' }),
  );
  const response = await leader.request('GET', '/api/v1/me', {
    headers: { 'x-skep-principal': forged.toString('base64url'), 'x-skep-from': '10.0.0.1' },
  });
  expect(response.status).toBe(401);
  const internal = await leader.request('POST', '/internal/v1/audit/exec/t', {
    headers: { ...(await leader.bearer()), 'x-skep-from': '10.0.0.1' },
  });
  expect(internal.status).toBe(404);
});

test('without a leader, writes fail after five seconds and reads succeed', async () => {
  const headers = await leader.bearer('admin');
  cluster.elect(undefined);
  const start = performance.now();
  const [write, read] = await Promise.all([
    follower.request('POST', '/api/v1/secrets', { headers, body: SECRET }),
    follower.request('GET', '/api/v1/secrets', { headers }),
  ]);
  expect(performance.now() - start).toBeLessThan(6500);
  expect([write.status, follower.problem(write).code]).toEqual([503, 'unavailable']);
  expect(follower.problem(write).detail).toContain('no leader');
  expect(read.status).toBe(200);
  expect((await follower.request('GET', '/readyz')).status).toBe(503);
});

test('without a leader, the status of other nodes is unknown', async () => {
  const headers = await leader.bearer('viewer');
  cluster.commit((tx) => {
    for (const { nodeId, raftId } of cluster.managers) {
      const manager = {
        raftId,
        addr: '127.0.0.1:1',
        reachability: 'reachable',
        isLeader: raftId === 1,
      } as const;
      tx.patch('node', nodeId, { manager });
    }
  });
  const nodeStates = async () => {
    const { json, headers: responseHeaders } = await follower.request('GET', '/api/v1/nodes', { headers });
    expect(responseHeaders.has('x-skep-known-until')).toBe(cluster.leader === undefined);
    return (json as { items: Node[] }).items
      .map(({ spec, status, manager }) => [spec.name, status.state, manager?.reachability, manager?.isLeader])
      .sort();
  };
  const before = await nodeStates();
  cluster.elect(undefined);
  const leaderless = await nodeStates();
  cluster.elect(cluster.managers[0]);
  expect(before).toEqual([
    ['manager-1', 'ready', 'reachable', true],
    ['manager-2', 'ready', 'reachable', false],
  ]);
  expect(leaderless).toEqual([
    ['manager-1', 'unknown', 'unknown', false],
    ['manager-2', 'ready', 'reachable', false],
  ]);
  expect(await nodeStates()).toEqual(before);
});

test('a write waits for an election to finish', async () => {
  const headers = await leader.bearer('admin');
  cluster.elect(undefined);
  const write = follower.request('POST', '/api/v1/secrets', { headers, body: SECRET });
  setTimeout(() => {
    cluster.elect(cluster.managers[1]);
  }, 300);
  expect((await write).status).toBe(201);
});

test('retries a request that did not reach the leader, but not an in-doubt request', async () => {
  const headers = await leader.bearer('admin');
  const manager = cluster.managers[1]!;
  const forward = manager.forward.bind(manager);
  const failures = [
    new SwarmError('unavailable', 'not dialled', { details: { isSent: false } }),
    new SwarmError('unavailable', 'not dialled', { details: { isSent: false } }),
    new SwarmError('not_leader', 'this manager is no longer the leader'),
  ];
  manager.forward = (request) => {
    const failure = request.path.startsWith('/api/') ? failures.shift() : undefined;
    return failure === undefined ? forward(request) : Promise.reject(failure);
  };
  expect((await follower.request('POST', '/api/v1/secrets', { headers, body: SECRET })).status).toBe(201);
  failures.push(new SwarmError('unavailable', 'the answer of the leader is unknown'));
  const unknown = await follower.request('POST', '/api/v1/configs', { headers, body: SECRET });
  expect([unknown.status, follower.problem(unknown).detail]).toEqual([
    503,
    'the answer of the leader is unknown',
  ]);
  expect(failures).toEqual([]);
});

describe.each(['leader', 'follower'])('a write to the %s during a failover', (role) => {
  const notLeader = new SwarmError('not_leader', 'another leader was elected');
  const secrets = () => cluster.first.view((tx) => tx.list('secret'));
  let write: () => ReturnType<TestApiServer['request']>;

  beforeEach(async () => {
    const headers = await leader.bearer('admin');
    write = () =>
      (role === 'leader' ? leader : follower).request('POST', '/api/v1/secrets', { headers, body: SECRET });
  });

  test.each([0, 1])('is repeated if it had no effect, and manager %d is elected', async (winner) => {
    vi.spyOn(cluster.first, 'update').mockImplementationOnce(() => {
      cluster.elect(cluster.managers[winner]);
      return Promise.reject(notLeader);
    });
    expect((await write()).status).toBe(201);
    expect(secrets()).toHaveLength(1);
  });

  test('is not repeated if a part of it was applied', async () => {
    const update = cluster.first.update.bind(cluster.first);
    vi.spyOn(cluster.first, 'update').mockImplementationOnce(async (context, fn) => {
      await update(context, fn);
      cluster.elect(cluster.managers[1]);
      throw notLeader;
    });
    const { code, detail } = leader.problem(await write());
    expect(code).toBe('unavailable');
    expect(detail).toContain('applied at least in part');
  });
});

test('a manager reports its own full disk with advice', async () => {
  const headers = await leader.bearer('admin');
  cluster.managers[1]!.disk = 'full';
  const raft = await follower.request('GET', '/api/v1/cluster/raft', { headers });
  expect(raft.json).toMatchObject({
    disk: 'full',
    log: { slowestWriteMs: 4 },
    advice: expect.arrayContaining([
      'the disk of this manager is full, so it stops writing and transfers leadership when possible. Free disk space on it',
    ]) as unknown,
  });
  cluster.managers[1]!.disk = 'ok';
  expect((await leader.request('GET', '/api/v1/cluster/raft', { headers })).json).toMatchObject({
    disk: 'ok',
  });
});

test('the local socket sets no keep-alive timeout', async () => {
  const response = await handleForwarded(leader.config.socketPath, {
    method: 'GET',
    path: '/api/v1/cluster/raft',
    headers: { connection: 'keep-alive' },
  });
  expect(response.headers).toMatchObject({ connection: 'keep-alive' });
  expect(response.headers).not.toHaveProperty('keep-alive');
});
