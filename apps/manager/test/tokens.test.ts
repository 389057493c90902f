import { until } from '@skep/kernel/testing';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { WebSocket } from 'ws';

import { ENDPOINTS, SOCKET_CLOSE, type Endpoint } from '@skep/contract';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const PASSWORD = 'correct horse battery';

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

describe('metrics role', () => {
  test('reads /metrics and nothing that requires another permission', async () => {
    const headers = await leader.bearer('metrics');
    expect((await leader.request('GET', '/metrics', { headers })).status).toBe(200);
    const reads = Object.values<Endpoint>(ENDPOINTS).filter(
      ({ method, access }) => method === 'GET' && access.includes('.'),
    );
    const responses = await Promise.all(
      reads.map(({ path }) => leader.request('GET', `/api/v1${path}`, { headers })),
    );
    expect(new Set(responses.map(({ status }) => status))).toEqual(new Set([403]));
  });

  test('cannot be assigned to users', async () => {
    const body = { name: 'ada', role: 'metrics' };
    const { status, text } = await leader.request('POST', '/api/v1/users', {
      headers: await leader.bearer(),
      body,
    });
    expect([status, text]).toEqual([400, expect.stringContaining('only API tokens')]);
  });

  test('is reported by name', async () => {
    const [metrics, headers] = [await leader.bearer('metrics'), await leader.bearer()];
    expect((await leader.request('GET', '/api/v1/tokens?name=metrics', { headers })).json).toMatchObject({
      items: [{ role: 'metrics' }],
    });
    expect((await leader.request('GET', '/api/v1/me', { headers: metrics })).json).toMatchObject({
      role: 'metrics',
      permissions: ['metrics.read'],
    });
    expect((await leader.request('GET', '/api/v1/roles', { headers })).text).toContain('"metrics"');
    expect((await leader.local().call('listTokens', {})).items.map(({ role }) => role)).toContain('metrics');
  });
});

describe('a CLI login', () => {
  const params = { user: 'ada' };
  let session: Record<string, string>;
  let login: Record<string, string>;
  let apiToken: Record<string, string>;

  const status = async (headers: Record<string, string>): Promise<number> =>
    (await follower.request('GET', '/api/v1/me', { headers })).status;
  const create = async (name: string): Promise<Record<string, string>> => {
    const { token } = await leader
      .client(session)
      .call('createToken', { body: { name, role: 'admin', days: 1 } });
    return { authorization: `Bearer ${token}` };
  };

  beforeEach(async () => {
    await leader.local().call('createUser', { body: { name: 'ada', role: 'admin', password: PASSWORD } });
    const { headers } = await leader.request('POST', '/api/v1/session', {
      body: { username: 'ada', password: PASSWORD },
    });
    session = { cookie: headers.get('set-cookie')!.split(';')[0]!, 'x-requested-with': 'swarm-cli' };
    login = await create('cli on laptop');
    apiToken = await create('ci');
  });

  test("is revoked with the user's sessions, as are the API tokens, which closes its sockets", async () => {
    const socket = await follower.socket('/tasks/t1/exec', login).open();
    expect(await leader.local().call('getUser', { params })).toMatchObject({ sessions: 1, logins: 1 });
    expect(await follower.local().call('endUserSessions', { params })).toMatchObject({
      item: { sessions: 0, logins: 0 },
      revokedTokens: ['ci', 'cli on laptop'],
      remainingTokens: [],
    });
    expect([await status(login), await status(apiToken)]).toEqual([401, 401]);
    await until('the socket is closed', () => socket.closeCode === SOCKET_CLOSE.signedOut);
  });

  const password = 'another long password';
  test.each<[string, () => Promise<unknown>]>([
    ['an administrator', () => leader.local().call('patchUser', { params, body: { password } })],
    [
      'the user',
      () =>
        leader.client(session).call('updateMe', { body: { password: { current: PASSWORD, new: password } } }),
    ],
    [
      'a reset link',
      async () => {
        const { token } = await leader.local().call('createPasswordLink', { params });
        return leader.client({}).call('choosePassword', { body: { token, password } });
      },
    ],
  ])('is revoked when %s sets a new password', async (_, change) => {
    await change();
    expect([await status(login), await status(apiToken)]).toEqual([401, 200]);
  });

  test('stays valid when it makes the request itself', async () => {
    const other = await create('cli on desktop 20260101');
    await leader.client(login).call('patchUser', { params, body: { password } });
    await leader.client(login).call('endUserSessions', { params });
    expect([await status(login), await status(other)]).toEqual([200, 401]);
  });
});

test('a token on the local socket replaces the permissions of root', async () => {
  const viewer = await leader.bearer('viewer');
  const body = { name: 'c', data: 'eA==' };
  await expect(follower.local(viewer).call('createConfig', { body })).rejects.toMatchObject({
    code: 'permission_denied',
  });
  await expect(follower.local({ authorization: 'Bearer wrong' }).call('getMe', {})).rejects.toMatchObject({
    code: 'unauthenticated',
  });
  await follower.local(await leader.bearer('deployer')).call('createConfig', { body });
  const socket = new WebSocket(`ws+unix://${leader.config.socketPath}:/api/v1/tasks/t1/exec`, {
    headers: viewer,
  });
  const error = await new Promise<Error>((resolve) => socket.on('error', resolve));
  expect(error.message).toContain('403');
});
