import { get } from 'node:http';

import { until } from '@skep/kernel/testing';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { ENDPOINTS, ROLE_PERMISSIONS, type Endpoint } from '@skep/contract';
import { Role } from '@skep/model';

import { sha256Of } from '../src/access/credential.ts';
import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const PASSWORD = 'correct horse battery';
const CONSOLE = { 'x-requested-with': 'console' };

let cluster: FakeCluster;
let server: TestApiServer;

beforeEach(async () => {
  cluster = new FakeCluster();
  server = await TestApiServer.start(cluster.first);
});

afterEach(async () => {
  await server.stop();
});

function cookieOf(headers: Headers): string {
  return headers.getSetCookie()[0]?.split(';')[0] ?? '';
}

async function setUp(): Promise<string> {
  const { token } = await server.local().call('createSetupToken');
  const response = await server.request('POST', '/api/v1/bootstrap/setup', {
    body: { token, username: 'admin', password: PASSWORD },
  });
  expect(response.status).toBe(201);
  return cookieOf(response.headers);
}

describe('setup link', () => {
  test('creates the first administrator once and signs them in', async () => {
    expect((await server.request('GET', '/api/v1/bootstrap')).json).toMatchObject({ state: 'setup' });
    const { token, url } = await server.local().call('createSetupToken');
    expect(url).toContain(`/setup#token=${token}`);
    const body = { token, username: 'admin', password: PASSWORD };
    const first = await server.request('POST', '/api/v1/bootstrap/setup', { body });
    expect(first.status).toBe(201);
    expect(first.headers.get('set-cookie')).toMatch(/^sid=\S+; Path=\/; HttpOnly; SameSite=Strict/);
    const again = await server.request('POST', '/api/v1/bootstrap/setup', {
      body: { ...body, username: 'two' },
    });
    expect([again.status, server.problem(again).code]).toEqual([401, 'unauthenticated']);
    expect((await server.request('GET', '/api/v1/bootstrap')).json).toMatchObject({ state: 'ready' });
    const me = await server.request('GET', '/api/v1/me', { headers: { cookie: cookieOf(first.headers) } });
    expect(me.json).toMatchObject({ principal: 'user:admin', role: 'admin', via: 'session' });
  });

  test('can be created only on a manager host', async () => {
    const response = await server.request('POST', '/api/v1/bootstrap/setup-token', {
      headers: await server.bearer(),
    });
    expect(response.status).toBe(403);
  });

  test('rejects a short password and names the field', async () => {
    const { token } = await server.local().call('createSetupToken');
    const response = await server.request('POST', '/api/v1/bootstrap/setup', {
      body: { token, username: 'admin', password: 'short' },
    });
    expect(server.problem(response).errors).toMatchObject([{ path: 'password' }]);
    expect(response.text).not.toContain('short"');
  });
});

describe('sessions', () => {
  test('signing out invalidates the session on the server', async () => {
    const cookie = await setUp();
    const signOut = await server.request('DELETE', '/api/v1/session', { headers: { cookie, ...CONSOLE } });
    expect(signOut.status).toBe(204);
    expect(signOut.headers.get('set-cookie')).toContain('Max-Age=0');
    expect((await server.request('GET', '/api/v1/me', { headers: { cookie } })).status).toBe(401);
  });

  test('rejects cross-site writes', async () => {
    const cookie = await setUp();
    const path = '/api/v1/cluster';
    const body = { name: 'mine' };
    const bare = await server.request('PATCH', path, { body, headers: { cookie } });
    const foreign = await server.request('PATCH', path, {
      body,
      headers: { cookie, ...CONSOLE, origin: 'https://evil.example' },
    });
    const own = await server.request('PATCH', path, {
      body,
      headers: { cookie, ...CONSOLE, origin: server.origin },
    });
    expect([bare.status, foreign.status, own.status]).toEqual([403, 403, 200]);
  });

  test('a password change requires the current password and revokes other sessions', async () => {
    const cookie = await setUp();
    const other = await server.request('POST', '/api/v1/session', {
      body: { username: 'admin', password: PASSWORD },
    });
    const change = (current: string): Promise<{ status: number }> =>
      server.request('PATCH', '/api/v1/me', {
        headers: { cookie, ...CONSOLE },
        body: { password: { current, new: 'another long password' } },
      });
    expect((await change('wrong')).status).toBe(403);
    expect((await change(PASSWORD)).status).toBe(200);
    const after = await Promise.all(
      [cookie, cookieOf(other.headers)].map((one) =>
        server.request('GET', '/api/v1/me', { headers: { cookie: one } }),
      ),
    );
    expect(after.map(({ status }) => status)).toEqual([200, 401]);
  });

  test('activity extends a session', async () => {
    const cookie = await setUp();
    const session = (): { id: string; expiresAtMs: number } =>
      cluster.first.view((tx) => tx.list('session')[0]!);
    const before = session().expiresAtMs - 120_000;
    cluster.commit((tx) => tx.patch('session', session().id, { expiresAtMs: before }));
    await server.request('GET', '/api/v1/me', { headers: { cookie } });
    await until('the session is extended', () => session().expiresAtMs > before);
  });

  test('rate-limits failed sign-ins', async () => {
    await setUp();
    const statuses: number[] = [];
    for (let index = 0; index < 8; index += 1) {
      const response = await server.request('POST', '/api/v1/session', {
        body: { username: 'admin', password: `wrong ${String(index)}` },
      });
      statuses.push(response.status);
      if (response.status === 429) {
        expect(Number(response.headers.get('retry-after'))).toBeGreaterThan(0);
      }
    }
    expect(statuses.slice(0, 5)).toEqual([401, 401, 401, 401, 401]);
    expect(statuses).toContain(429);
  });

  test('rate-limits wrong current passwords in a password change', async () => {
    const cookie = await setUp();
    const statuses: number[] = [];
    for (let index = 0; index < 7; index += 1) {
      const response = await server.request('PATCH', '/api/v1/me', {
        headers: { cookie, ...CONSOLE },
        body: { password: { current: `wrong ${String(index)}`, new: 'another long password' } },
      });
      statuses.push(response.status);
    }
    expect(statuses.slice(0, 5)).toEqual([403, 403, 403, 403, 403]);
    expect(statuses).toContain(429);
  });

  test('returns the same error for an unknown user and a wrong password', async () => {
    await setUp();
    const [unknown, wrong] = await Promise.all(
      ['nobody', 'admin'].map((username) =>
        server.request('POST', '/api/v1/session', { body: { username, password: 'not the password' } }),
      ),
    );
    expect(server.problem(unknown!).detail).toBe(server.problem(wrong!).detail);
  });
});

describe('users', () => {
  const NEW_PASSWORD = 'a password of their own';
  const user = (name: string) => server.local().call('getUser', { params: { user: name } });
  const setPassword = (token: string, password = NEW_PASSWORD) =>
    server.request('POST', '/api/v1/session/password-link', { body: { token, password } });
  const signIn = (username: string, password: string) =>
    server.request('POST', '/api/v1/session', { body: { username, password } });

  test('reports the last sign-in and the number of open sessions', async () => {
    await server.local().call('createUser', { body: { name: 'ada', role: 'viewer', password: PASSWORD } });
    const before = await user('ada');
    expect([before.sessions, before.signedInAtMs]).toEqual([0, undefined]);
    await signIn('ada', PASSWORD);
    await signIn('ada', PASSWORD);
    const { items } = await server.local().call('listUsers');
    expect(items).toMatchObject([{ name: 'ada', sessions: 2 }]);
    expect(Date.now() - (items[0]?.signedInAtMs ?? 0)).toBeLessThan(60_000);
  });

  test('a password link works once', async () => {
    await setUp();
    const client = server.local();
    await client.call('createUser', { body: { name: 'ada', role: 'operator' } });
    expect((await signIn('ada', '')).status).toBe(400);
    expect((await signIn('ada', PASSWORD)).status).toBe(401);
    const first = await client.call('createPasswordLink', { params: { user: 'ada' } });
    const { token, url, expiresAtMs } = await client.call('createPasswordLink', { params: { user: 'ada' } });
    expect(url).toContain(`/welcome#token=${token}`);
    const ada = await user('ada');
    expect(ada.linkExpiresAtMs).toBe(expiresAtMs);
    expect(JSON.stringify(ada)).not.toContain(sha256Of(token));
    expect((await setPassword(first.token)).status).toBe(401);
    expect((await setPassword(token, 'short')).status).toBe(400);
    const chosen = await setPassword(token);
    expect([chosen.status, chosen.json]).toMatchObject([201, { principal: 'user:ada', role: 'operator' }]);
    expect((await setPassword(token)).status).toBe(401);
    expect((await signIn('ada', NEW_PASSWORD)).status).toBe(201);
    expect((await user('ada')).linkExpiresAtMs).toBeUndefined();
  });

  test.each([
    ['a new password', { password: PASSWORD }],
    ['disabling', { disabled: true }],
  ])('%s invalidates the password link', async (_, body) => {
    const client = server.local();
    await client.call('createUser', { body: { name: 'ada', role: 'viewer' } });
    const { token } = await client.call('createPasswordLink', { params: { user: 'ada' } });
    await client.call('patchUser', { params: { user: 'ada' }, body });
    expect((await setPassword(token)).status).toBe(401);
  });

  test('rejects an expired link and creates no link for a disabled user', async () => {
    const client = server.local();
    await client.call('createUser', { body: { name: 'ada', role: 'viewer' } });
    const { token } = await client.call('createPasswordLink', { params: { user: 'ada' } });
    cluster.commit((tx) => {
      const ada = tx.byName('user', 'ada')!;
      tx.patch('user', ada.id, { link: { tokenSha256: sha256Of(token), expiresAtMs: Date.now() - 1 } });
    });
    expect((await setPassword(token)).status).toBe(401);
    expect((await user('ada')).linkExpiresAtMs).toBeUndefined();
    await client.call('patchUser', { params: { user: 'ada' }, body: { disabled: true } });
    await expect(client.call('createPasswordLink', { params: { user: 'ada' } })).rejects.toMatchObject({
      code: 'failed_precondition',
    });
  });

  test('revokes all sessions of a user except the requesting one', async () => {
    const cookie = await setUp();
    await signIn('admin', PASSWORD);
    await signIn('admin', PASSWORD);
    const own = { headers: { cookie, ...CONSOLE } };
    const response = await server.request('DELETE', '/api/v1/users/admin/sessions', own);
    expect([response.status, response.json]).toMatchObject([200, { item: { name: 'admin', sessions: 1 } }]);
    expect((await server.request('GET', '/api/v1/me', own)).status).toBe(200);
    const { item } = await server.local().call('endUserSessions', { params: { user: 'admin' } });
    expect(item.sessions).toBe(0);
    expect((await server.request('GET', '/api/v1/me', own)).status).toBe(401);
  });
});

test('lists the roles with their permissions', async () => {
  const { items } = await server.client(await server.bearer('viewer')).call('listRoles');
  expect(items).toEqual(Role.options.map((role) => ({ role, permissions: ROLE_PERMISSIONS[role] })));
});

describe('roles', () => {
  test.each(Role.options)('%s can call exactly the endpoints that its permissions allow', async (role) => {
    const headers = await server.bearer(role);
    const granted: readonly string[] = ROLE_PERMISSIONS[role];
    for (const [operation, endpoint] of Object.entries<Endpoint>(ENDPOINTS)) {
      if (endpoint.access === 'public' || operation === 'createSetupToken') {
        continue;
      }
      // An unknown project is denied like one in which the caller has no role.
      const path = `/api/v1${endpoint.path.replace(':project', 'default').replace(/:\w+/g, 'none')}`;
      const body = endpoint.method === 'GET' ? {} : { raw: '"no"' };
      const response = await server.request(endpoint.method, path, { headers, ...body });
      const isAllowed = endpoint.access === 'signed-in' || granted.includes(endpoint.access);
      expect([operation, response.status === 403]).toEqual([operation, !isAllowed]);
    }
  });

  test('every non-public endpoint requires authentication', async () => {
    for (const endpoint of Object.values<Endpoint>(ENDPOINTS)) {
      if (endpoint.access !== 'public') {
        const response = await server.request(
          endpoint.method,
          `/api/v1${endpoint.path.replace(/:\w+/g, 'x')}`,
        );
        expect([endpoint.path, response.status]).toEqual([endpoint.path, 401]);
      }
    }
  });

  test('the last administrator cannot be demoted or removed', async () => {
    await setUp();
    const client = server.local();
    await expect(
      client.call('patchUser', { params: { user: 'admin' }, body: { role: 'viewer' } }),
    ).rejects.toMatchObject({ code: 'failed_precondition' });
    await expect(client.call('removeUser', { params: { user: 'admin' } })).rejects.toMatchObject({
      code: 'failed_precondition',
    });
  });
});

describe('API tokens', () => {
  test("cannot exceed their owner's role and stop working when removed", async () => {
    const deployer = await server.bearer('deployer');
    const more = await server.request('POST', '/api/v1/tokens', {
      headers: deployer,
      body: { name: 'up', role: 'admin', days: 1 },
    });
    expect(more.status).toBe(403);
    const client = server.local();
    const { token, item } = await client.call('createToken', {
      body: { name: 'ci', role: 'viewer', days: 1 },
    });
    const headers = { authorization: `Bearer ${token}` };
    expect((await server.request('GET', '/api/v1/me', { headers })).json).toMatchObject({
      principal: 'token:ci',
    });
    await client.call('removeToken', { params: { token: item.id } });
    expect((await server.request('GET', '/api/v1/me', { headers })).status).toBe(401);
  });

  test('cannot create tokens or remove other tokens', async () => {
    const client = server.local();
    const createToken = async (name: string, role: 'admin' | 'viewer') => {
      const { token, item } = await client.call('createToken', { body: { name, role, days: 1 } });
      return { headers: { authorization: `Bearer ${token}` }, path: `/api/v1/tokens/${item.id}`, item };
    };
    const [admin, viewer, other] = [
      await createToken('a', 'admin'),
      await createToken('v', 'viewer'),
      await createToken('o', 'viewer'),
    ];
    expect(new Set([admin, viewer, other].map(({ item }) => item.ownerId)).size).toBe(3);
    expect(viewer.item.ownerName).toBe('local');
    await expect(createToken('V', 'viewer')).rejects.toMatchObject({ code: 'name_conflict' });
    const created = await server.request('POST', '/api/v1/tokens', {
      headers: admin.headers,
      body: { name: 'more', role: 'viewer', days: 1 },
    });
    expect([created.status, server.problem(created).code]).toEqual([403, 'permission_denied']);
    const listed = await server.request('GET', '/api/v1/tokens', { headers: viewer.headers });
    expect(listed.json).toMatchObject({ items: [{ name: 'v' }] });
    const removed = [
      await server.request('DELETE', admin.path, { headers: viewer.headers }),
      await server.request('DELETE', viewer.path, { headers: admin.headers }),
      await server.request('DELETE', viewer.path, { headers: viewer.headers }),
    ];
    expect(removed.map(({ status }) => status)).toEqual([404, 403, 200]);
  });

  test('stay isolated when older data gives them the same owner', async () => {
    cluster.commit((tx) => {
      for (const [id, role] of [
        ['old-viewer', 'viewer'],
        ['old-admin', 'admin'],
      ] as const) {
        tx.create('apiToken', {
          id,
          name: id,
          role,
          ownerId: 'local',
          tokenSha256: sha256Of(id),
          expiresAtMs: Date.now() + 60_000,
        });
      }
    });
    const headers = { authorization: 'Bearer old-viewer' };
    expect((await server.request('DELETE', '/api/v1/tokens/old-admin', { headers })).status).toBe(404);
    expect((await server.request('GET', '/api/v1/tokens', { headers })).json).toMatchObject({
      items: [{ id: 'old-viewer' }],
    });
  });

  test('are rejected with a specific message when expired or malformed', async () => {
    const { token, item } = await server
      .local()
      .call('createToken', { body: { name: 'old', role: 'viewer', days: 1 } });
    cluster.commit((tx) => tx.patch('apiToken', item.id, { expiresAtMs: 1 }));
    const expired = await server.request('GET', '/api/v1/me', {
      headers: { authorization: `Bearer ${token}` },
    });
    const malformed = await server.request('GET', '/api/v1/me', { headers: { authorization: 'Basic eDp5' } });
    expect(server.problem(expired).detail).toContain('has expired');
    expect(server.problem(malformed).detail).toContain('Bearer');
  });
});

test('sets nosniff and rejects an unknown Host header', async () => {
  const response = await server.request('GET', '/api/v1/bootstrap');
  expect(response.headers.get('x-content-type-options')).toBe('nosniff');
  expect(response.headers.get('strict-transport-security')).toBeNull();
  const status = await new Promise((resolve) => {
    get(`${server.origin}/api/v1/bootstrap`, { headers: { host: 'rebound.example' } }, (response) => {
      response.resume();
      resolve(response.statusCode);
    });
  });
  expect(status).toBe(403);
});

test('audits denied writes', async () => {
  const headers = await server.bearer('viewer');
  await server.request('DELETE', '/api/v1/services/web', { headers });
  const records = () => cluster.first.historyAfter(0).map(({ record }) => record);
  await until('the refusal is recorded', () =>
    records().some((record) => record.type === 'audit' && record.outcome === 'denied'),
  );
  expect(records().find((record) => record.type === 'audit' && record.outcome === 'denied')).toMatchObject({
    action: 'service.remove',
    target: { kind: 'service', name: 'web' },
    actor: { via: 'api', from: '127.0.0.1' },
  });
});
