import { until } from '@skep/kernel/testing';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { SOCKET_CLOSE } from '@skep/contract';

import { SOCKETS_MAX, SOCKETS_PER_USER_MAX, socketLimitReason } from '../src/ws/open-sockets.ts';
import { FakeCluster } from './fake-cluster.ts';
import { FakeStream } from './fake-stream.ts';
import { TestApiServer, type TestSocket } from './test-api-server.ts';

const PASSWORD = 'correct horse battery';

let cluster: FakeCluster;
let leader: TestApiServer;
let follower: TestApiServer;
let shell: FakeStream;

beforeEach(async () => {
  cluster = new FakeCluster(2);
  leader = await TestApiServer.start(cluster.managers[0]!);
  follower = await TestApiServer.start(cluster.managers[1]!);
  shell = new FakeStream();
  cluster.managers[1]!.streams = () => shell;
  cluster.commit((tx) => {
    tx.create('task', {
      id: 't1',
      serviceId: 'svc',
      serviceName: 'web',
      slot: 1,
      nodeId: cluster.first.nodeId,
      spec: { container: { image: 'busybox:1' } },
      specVersion: 1,
      status: { state: 'running', atMs: tx.nowMs, message: '' },
      desiredState: 'running',
      networks: [],
    });
  });
  await leader.local().call('createUser', { body: { name: 'root', role: 'admin', password: PASSWORD } });
  await leader.local().call('createUser', { body: { name: 'dan', role: 'deployer', password: PASSWORD } });
});

afterEach(async () => {
  await Promise.all([leader.stop(), follower.stop()]);
});

async function signIn(server: TestApiServer): Promise<Record<string, string>> {
  const response = await server.request('POST', '/api/v1/session', {
    body: { username: 'dan', password: PASSWORD },
  });
  return { cookie: response.headers.getSetCookie()[0]!.split(';')[0]!, 'x-requested-with': 'test' };
}

/** Opens an exec session, a log stream and the state stream of one user on the follower. */
async function openAll(headers: Record<string, string>): Promise<TestSocket[]> {
  const exec = await follower.socket('/tasks/t1/exec', headers).open();
  exec.send({ t: 'start' });
  await exec.frame('started');
  const logs = await follower.socket('/logs/stream', headers).open();
  const stream = await follower.socket('/stream', headers).open();
  stream.send({ t: 'hello', v: 1, build: 'b', locale: 'en', topics: ['tasks'] });
  await stream.frame('welcome');
  return [exec, logs, stream];
}

const waitForClose = (sockets: readonly TestSocket[]): Promise<void> =>
  until('all are closed', () => sockets.every(({ closeCode }) => closeCode !== undefined), 2000);

const changeDan = (body: { role?: 'viewer'; disabled?: boolean; password?: string }): Promise<unknown> =>
  leader.local().call('patchUser', { params: { user: 'dan' }, body });

describe('the WebSockets of a user close immediately on every manager', () => {
  test.each<[string, (headers: Record<string, string>) => Promise<unknown>]>([
    ['when they are disabled', () => changeDan({ disabled: true })],
    ['when their role changes', () => changeDan({ role: 'viewer' })],
    ['when an administrator sets their password', () => changeDan({ password: 'another long password' })],
    ['when they are removed', () => leader.local().call('removeUser', { params: { user: 'dan' } })],
    ['when they sign out', (headers) => leader.request('DELETE', '/api/v1/session', { headers })],
    [
      'when their session expires',
      () => {
        cluster.commit((tx) => {
          tx.list('session').forEach(({ id }) => tx.patch('session', id, { expiresAtMs: 1 }));
        });
        return Promise.resolve();
      },
    ],
  ])('%s', async (_when, change) => {
    const headers = await signIn(leader);
    const sockets = await openAll(headers);
    await change(headers);
    await waitForClose(sockets);
    expect(shell.isClosed).toBe(true);
    expect(sockets.map(({ closeCode }) => closeCode)).toEqual([4401, 4401, 4401]);
    expect(sockets[0]!.frames.at(-1)).toMatchObject({ t: 'err', code: 'unauthenticated' });
    expect(sockets[1]!.frames.at(-1)).toMatchObject({ t: 'error', code: 'unauthenticated' });
  });

  test('except those of the session that changed the password', async () => {
    const [mine, other] = [await signIn(leader), await signIn(leader)];
    const [surviving] = await openAll(mine);
    const revoked = await follower.socket('/logs/stream', other).open();
    const response = await leader.request('PATCH', '/api/v1/me', {
      headers: mine,
      body: { password: { current: PASSWORD, new: 'another long password' } },
    });
    expect(response.status).toBe(200);
    await waitForClose([revoked]);
    expect(surviving!.closeCode).toBeUndefined();
  });

  test('when the token is removed or its owner loses the permission', async () => {
    const asDan = await signIn(leader);
    const createToken = async (name: string): Promise<Record<string, string>> => {
      const response = await leader.request('POST', '/api/v1/tokens', {
        headers: asDan,
        body: { name, role: 'deployer', days: 1 },
      });
      return { authorization: `Bearer ${(response.json as { token: string }).token}` };
    };
    const first = await openAll(await createToken('one'));
    await leader.local().call('removeToken', { params: { token: 'one' } });
    await waitForClose(first);
    expect(first.map(({ closeCode }) => closeCode)).toEqual([4401, 4401, 4401]);
    const [exec, logs, stream] = await openAll(await createToken('two'));
    await changeDan({ role: 'viewer' });
    await waitForClose([exec!, stream!]);
    expect([exec!.closeCode, logs!.closeCode, stream!.closeCode]).toEqual([4403, undefined, 4403]);
  });
});

test('drops input from a client that ignores the close frame', async () => {
  const exec = await follower.socket('/tasks/t1/exec', await signIn(leader)).open();
  exec.send({ t: 'start' });
  await exec.frame('started');
  // The client stops reading, so it never sees the close frame.
  exec.ws.pause();
  await changeDan({ disabled: true });
  await until('the shell ends', () => shell.isClosed);
  exec.send(Buffer.from('rm -rf /'));
  exec.ws.resume();
  await waitForClose([exec]);
  expect(shell.sent).toEqual([]);
});

describe('connection limits', () => {
  test('apply per user and reserve the last slots for administrators', () => {
    const viewer = { kind: 'token', role: 'viewer' } as const;
    const admin = { kind: 'user', role: 'admin' } as const;
    expect(socketLimitReason(viewer, { all: 500, own: SOCKETS_PER_USER_MAX - 1 })).toBeUndefined();
    expect(socketLimitReason(viewer, { all: 500, own: SOCKETS_PER_USER_MAX })).toContain('close some first');
    expect(socketLimitReason(viewer, { all: SOCKETS_MAX - 100, own: 0 })).toContain('already');
    expect(socketLimitReason(admin, { all: SOCKETS_MAX - 1, own: 0 })).toBeUndefined();
    expect(socketLimitReason(admin, { all: SOCKETS_MAX, own: 0 })).toContain('already');
    const local = { kind: 'local', role: 'admin' } as const;
    expect(socketLimitReason(local, { all: 500, own: 400 })).toBeUndefined();
  });

  test('a user at the limit gets an error frame and does not block others', async () => {
    const headers = await signIn(leader);
    await Promise.all(
      Array.from({ length: SOCKETS_PER_USER_MAX }, () => leader.socket('/logs/stream', headers).open()),
    );
    const extra = leader.socket('/logs/stream', headers);
    await waitForClose([extra]);
    expect(extra.closeCode).toBe(SOCKET_CLOSE.full);
    expect(extra.frames).toMatchObject([{ t: 'error', code: 'resource_exhausted' }]);
    await leader.socket('/logs/stream', await leader.bearer('viewer')).open();
  });
});
