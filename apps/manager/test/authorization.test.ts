import { until } from '@skep/kernel/testing';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { formatPrincipal } from '../src/access/principal.ts';
import { FakeCluster, type FakeManager } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const PASSWORD = 'correct horse battery';
const EVE = { name: 'eve', role: 'admin', password: PASSWORD };

let cluster: FakeCluster;
let leader: TestApiServer;
let follower: TestApiServer;

beforeEach(async () => {
  cluster = new FakeCluster(2);
  leader = await TestApiServer.start(cluster.managers[0]!);
  follower = await TestApiServer.start(cluster.managers[1]!);
});

afterEach(async () => {
  await Promise.all([leader.stop(), follower.stop()]);
});

/** Resolves when a request starts waiting for a leader on this manager, which is after the guard has accepted it. */
function untilWaitingForLeader(manager: FakeManager): Promise<void> {
  const { onStatus } = manager;
  return new Promise((resolve) => {
    manager.onStatus = (callback) => {
      resolve();
      return onStatus.call(manager, callback);
    };
  });
}

const names = (): string[] => cluster.first.view((tx) => tx.list('user').map(({ name }) => name));

describe('a request that arrives during an election', () => {
  test('is denied if the role lacks the permission', async () => {
    const headers = await leader.bearer('viewer');
    cluster.elect(undefined);
    const pending = follower.request('POST', '/api/v1/users', { headers, body: EVE });
    const response = await pending;
    expect([response.status, follower.problem(response).code]).toEqual([403, 'permission_denied']);
    expect(names()).toEqual([]);
  });

  test('is denied by the new leader if the permission was revoked while it waited', async () => {
    const { token, item } = await leader.local().call('createToken', {
      body: { name: 'ci', role: 'admin', days: 1 },
    });
    const headers = { authorization: `Bearer ${token}` };
    cluster.elect(undefined);
    const waiting = untilWaitingForLeader(cluster.managers[1]!);
    const pending = follower.request('POST', '/api/v1/users', { headers, body: EVE });
    await waiting;
    cluster.commit((tx) => tx.patch('apiToken', item.id, { role: 'viewer' }));
    cluster.elect(cluster.managers[1]);
    const response = await pending;
    expect([response.status, follower.problem(response).code]).toEqual([403, 'permission_denied']);
    expect(names()).toEqual([]);
  });
});

test('the leader authorizes a forwarded request against its own state', async () => {
  const { token, item } = await leader.local().call('createToken', {
    body: { name: 'ci', role: 'admin', days: 1 },
  });
  const manager = cluster.managers[1]!;
  const { forward } = manager;
  manager.forward = (request) => {
    if (request.path === '/api/v1/users') {
      cluster.commit((tx) => tx.remove('apiToken', item.id));
    }
    return forward.call(manager, request);
  };
  const response = await follower.request('POST', '/api/v1/users', {
    headers: { authorization: `Bearer ${token}` },
    body: EVE,
  });
  expect(response.status).toBe(401);
  expect(names()).toEqual([]);
});

test('rejects a write whose token is removed before it commits', async () => {
  const { token, item } = await leader.local().call('createToken', {
    body: { name: 'ci', role: 'admin', days: 1 },
  });
  let release = (): void => undefined;
  cluster.gate = new Promise((resolve) => {
    release = resolve;
  });
  const update = vi.spyOn(cluster.first, 'update');
  const pending = leader.request('POST', '/api/v1/users', {
    headers: { authorization: `Bearer ${token}` },
    body: EVE,
  });
  await until('the change waits', () => update.mock.calls.length > 0);
  cluster.commit((tx) => tx.remove('apiToken', item.id));
  release();
  expect((await pending).status).toBe(401);
  expect(names()).toEqual([]);
});

const audit = () =>
  cluster.first
    .historyAfter(0)
    .map(({ record }) => record)
    .filter((record) => record.type === 'audit');

describe('on any manager, the audit log records', () => {
  test('reads of the join tokens and the unlock key, and backups', async () => {
    const headers = await leader.bearer('admin');
    await follower.request('GET', '/api/v1/cluster/join-tokens', { headers });
    await follower.request('GET', '/api/v1/cluster/unlock-key', { headers });
    await leader.request('GET', '/api/v1/cluster/join-tokens', { headers });
    await leader.request('GET', '/api/v1/cluster/join-tokens', { headers });
    const backup = await follower.request('POST', '/api/v1/cluster/backup', {
      headers,
      body: { passphrase: 'a long passphrase' },
    });
    expect(backup.status).toBe(200);
    const actor = { name: expect.stringMatching(/^token:admin-/) as string, from: '127.0.0.1' };
    expect(audit().slice(1)).toMatchObject([
      { action: 'joinToken.read', outcome: 'ok', actor },
      { action: 'unlockKey.read', outcome: 'ok', actor },
      // The leader's two reads are deduplicated into one record.
      { action: 'joinToken.read', outcome: 'ok', actor },
      { action: 'cluster.backup', outcome: 'ok', actor },
    ]);
  });

  test('failed sign-ins, without unknown usernames', async () => {
    await leader.local().call('createUser', { body: EVE as never });
    for (const username of ['eve', 'my password']) {
      await follower.request('POST', '/api/v1/session', { body: { username, password: 'wrong' } });
    }
    await follower.request('POST', '/api/v1/bootstrap/setup', {
      body: { token: 'wrong', username: 'mallory', password: PASSWORD },
    });
    await until('they are recorded', () => audit().length === 4);
    const actor = { name: 'unknown', from: '127.0.0.1' };
    expect(audit().slice(1)).toMatchObject([
      {
        action: 'session.create',
        outcome: 'denied',
        actor,
        target: { name: 'eve' },
        detail: 'wrong password',
      },
      { action: 'session.create', outcome: 'denied', actor, detail: 'no such account' },
      { action: 'setup', outcome: 'denied', actor },
    ]);
    expect(JSON.stringify(audit())).not.toMatch(/my password|mallory/);
  });
});

test('the local socket ignores a forged principal', async () => {
  const forged = formatPrincipal({
    kind: 'user',
    id: 'user:ann',
    name: 'ann',
    role: 'viewer',
    from: '10.0.0.1',
    via: 'console',
  });
  const client = leader.local({ 'x-skep-principal': forged, 'x-skep-from': '10.0.0.1' });
  await client.call('createSecret', { body: { name: 's', data: 'eA==' } });
  expect(audit()).toMatchObject([
    { action: 'secret.create', actor: { name: 'local:root@manager-1', from: 'manager-1' } },
  ]);
});

test("audits a request denied by a follower under the caller's name", async () => {
  await follower.request('DELETE', '/api/v1/services/web', { headers: await leader.bearer('viewer') });
  const denied = () =>
    cluster.first
      .historyAfter(0)
      .map(({ record }) => record)
      .find((record) => record.type === 'audit' && record.outcome === 'denied');
  await until('the refusal is recorded', () => denied() !== undefined);
  expect(denied()).toMatchObject({
    action: 'service.remove',
    target: { kind: 'service', name: 'web' },
    actor: { name: expect.stringMatching(/^token:viewer-/) as string, from: '127.0.0.1' },
  });
});
