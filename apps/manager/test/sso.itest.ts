import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { PROJECT_HEADER, SOCKET_CLOSE, type RequestOf, type UserView } from '@skep/contract';
import { processTimers } from '@skep/io/timers';
import type { Timers } from '@skep/kernel';
import { until } from '@skep/kernel/testing';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer, type TestResponse } from './test-api-server.ts';
import { TestProvider } from './test-provider.ts';

const PASSWORD = 'correct horse battery';
const CONSOLE = 'https://skep.test';
const FROM_CONSOLE = { 'x-requested-with': 'test' };
const HOUR_MS = 3_600_000;
/** The controller polls every 50 ms. */
const timers: Timers = { after: (delayMs, run) => processTimers.after(delayMs === 5000 ? 50 : delayMs, run) };

type Credentials = Record<string, string>;

let cluster: FakeCluster;
let leader: TestApiServer;
let follower: TestApiServer;
let provider: TestProvider;

beforeEach(async () => {
  cluster = new FakeCluster(2);
  leader = await TestApiServer.start(cluster.managers[0]!, { timers });
  follower = await TestApiServer.start(cluster.managers[1]!, { timers });
  provider = await TestProvider.start([CONSOLE]);
  provider.accounts.set('s1', { preferred_username: 'Ada', groups: ['dev', 'ops'] });
  await configure({
    ...provider.settings,
    consoleUrls: [CONSOLE],
    roleMappings: [
      { group: 'dev', role: 'deployer' },
      { group: 'ops', role: 'operator' },
      { group: 'platform', role: 'admin' },
    ],
  });
});

afterEach(async () => {
  await Promise.all([leader.stop(), follower.stop()]);
  await provider.stop();
});

const configure = (body: RequestOf<'patchSso'>['body']) => leader.local().call('patchSso', { body });
const user = (name = 'ada'): Promise<UserView> => leader.local().call('getUser', { params: { user: name } });
const me = (headers: Credentials): Promise<TestResponse> =>
  follower.request('GET', '/api/v1/me', { headers });
const audit = () =>
  cluster.first.historyAfter(0).flatMap(({ record }) => (record.type === 'audit' ? record : []));
const stored = () => cluster.first.view((tx) => tx.byName('user', 'ada')!);

const bind = (kind: 'user' | 'group', subject: string) =>
  leader
    .local()
    .call('putRoleBinding', { params: { project: 'default', kind, subject }, body: { role: 'deployer' } });
const status = async () => (await leader.local().call('getSso', {})).item!;

async function findingCodes(): Promise<string[]> {
  const { text } = await leader.request('GET', '/api/v1/findings', { headers: await leader.bearer() });
  return [...new Set(text.match(/cluster\.sso\w*(?=")/g))];
}

async function authorize(subject = 's1'): Promise<{ request: string; query: string }> {
  const { url, request } = await leader.client({}).call('startSsoSignIn', { body: { origin: CONSOLE } });
  return { request, query: await provider.authorize(url, subject) };
}

const finish = (body: object, headers: Credentials = FROM_CONSOLE): Promise<TestResponse> =>
  follower.request('POST', '/api/v1/session/sso', { body, headers });

async function signIn(subject = 's1'): Promise<Credentials> {
  const response = await finish(await authorize(subject));
  expect(response.status, response.text).toBe(201);
  return { ...FROM_CONSOLE, cookie: response.headers.getSetCookie()[0]!.split(';')[0]! };
}

async function createToken(session: Credentials, name: string): Promise<Credentials> {
  const body = { name, role: 'deployer', days: 1 } as const;
  return { authorization: `Bearer ${(await leader.client(session).call('createToken', { body })).token}` };
}

/** Makes Ada's last verification older, so that the next one is due. */
function age(ms = HOUR_MS): void {
  const { id, sso } = stored();
  cluster.commit((tx) => tx.patch('user', id, { sso: { ...sso!, verifiedAtMs: tx.nowMs - ms } }));
}

async function verify(): Promise<void> {
  age();
  await until('the verification', () => {
    const { verifiedAtMs, suspension } = stored().sso!;
    return suspension !== undefined || Date.now() - verifiedAtMs < HOUR_MS;
  });
}

describe('sign-in', () => {
  test('creates the user with the highest mapped role, also if the leader changes before the callback', async () => {
    const response = await authorize();
    cluster.elect(cluster.managers[1]);
    const finished = await finish(response);
    expect(finished.headers.get('set-cookie')).toContain('SameSite=Strict');
    expect(await user()).toMatchObject({
      role: 'deployer',
      groups: ['dev', 'ops'],
      sso: { issuer: provider.issuer, subject: 's1' },
      sessions: 1,
    });
    expect(audit().slice(-2)).toMatchObject([
      {
        action: 'user.create',
        detail: expect.stringMatching(/account s1 at .*role deployer.*dev, ops/) as string,
      },
      { action: 'session.create', actor: { name: 'user:ada' } },
    ]);
  });

  test('identifies users by subject, and never takes over an account with the same name or address', async () => {
    await leader.local().call('createUser', { body: { name: 'root', role: 'admin', password: PASSWORD } });
    await configure({ allowedGroups: ['staff'] });
    const claims = {
      groups: ['staff'],
      preferred_username: 'root@example.com',
      email: 'root@example.com',
      email_verified: true,
    };
    provider.accounts.set('s2', claims).set('s3', claims);
    expect((await me(await signIn('s2'))).json).toMatchObject({ name: 'root-2' });
    expect((await me(await signIn('s3'))).json).toMatchObject({ name: 'root-3' });
    provider.accounts.set('s2', { preferred_username: 'renamed', groups: ['staff'] });
    expect((await me(await signIn('s2'))).json).toMatchObject({ name: 'root-2' });
    expect(await user('root-2')).toMatchObject({ role: 'viewer', isProjectMember: true });
    expect((await user('root')).sso).toBeUndefined();
  });

  test('rejects a response that belongs to another request, is replayed, or comes from a form', async () => {
    const [first, second] = [await authorize(), await authorize()];
    expect((await finish({ ...first, query: second.query })).text).toContain('unexpected \\"state\\"');
    const state = new URLSearchParams(first.query).get('state')!;
    const otherCode = second.query.replace(/state=[^&]*/, `state=${state}`);
    expect((await finish({ ...first, query: otherCode })).text).toContain('invalid_grant');
    expect((await finish({ ...first, request: first.request.slice(4) })).status).toBe(401);
    expect((await finish(first, {})).status).toBe(403);
    expect((await finish(first)).status).toBe(201);
    expect((await finish(first)).text).toContain('invalid_grant');
  });

  test('starts only for an allowed address of the console', async () => {
    const start = leader.client({}).call('startSsoSignIn', { body: { origin: 'https://other.test' } });
    await expect(start).rejects.toThrow(`open ${CONSOLE}`);
  });

  test('admits only the allowed groups and verified domains, and audits a denial', async () => {
    await configure({ allowedGroups: ['staff'], allowedDomains: ['example.com'] });
    const attempt = async (claims: Record<string, unknown>): Promise<string> => {
      provider.accounts.set('s1', { preferred_username: 'ada', email: 'ada@Example.com', ...claims });
      return (await finish(await authorize())).text;
    };
    expect(await attempt({ groups: ['staff'] })).toContain('no verified domain');
    expect(await attempt({ email_verified: true })).toContain('none of the allowed groups');
    expect(cluster.first.view((tx) => tx.count('user'))).toBe(0);
    expect(audit().at(-1)).toMatchObject({
      outcome: 'denied',
      detail: expect.stringContaining('ada (s1)') as string,
    });
    expect(await attempt({ email_verified: true, groups: ['staff'] })).toBe('{"name":"ada"}');
  });

  test('denies an account without an allowed group, a mapped role or a binding, also in an allowed domain', async () => {
    provider.accounts.set('s1', { email: 'ada@example.com', email_verified: true, groups: ['qa'] });
    for (const allowedDomains of [[], ['example.com']]) {
      await configure({ allowedDomains });
      expect((await finish(await authorize())).text).toContain('no allowed group, mapped role or role in');
    }
    expect(cluster.first.view((tx) => tx.count('user'))).toBe(0);
    await bind('group', 'qa');
    expect((await me(await signIn())).status).toBe(200);
  });

  test('needs no second factor in a cluster that requires one', async () => {
    await leader.local().call('patchCluster', { body: { requireSecondFactor: 'all' } });
    expect((await me(await signIn())).json).toMatchObject({ name: 'ada', isSsoUser: true });
  });

  test('a user who is disabled in the cluster cannot sign in', async () => {
    await signIn();
    await leader.local().call('patchUser', { params: { user: 'ada' }, body: { disabled: true } });
    expect((await finish(await authorize())).text).toContain('is disabled');
  });
});

describe('loss of access', () => {
  test('a user whom the provider disables loses the session, streams, CLI logins and tokens', async () => {
    const session = await signIn();
    const [login, token] = [await createToken(session, 'cli on laptop'), await createToken(session, 'ci')];
    const streams = [
      await follower.socket('/stream', session).open(),
      await follower.socket('/stream', token).open(),
    ];
    await verify();
    await verify();
    expect((await me(session)).status).toBe(200);
    const claims = provider.accounts.get('s1')!;
    provider.accounts.delete('s1');
    await verify();
    await until('the streams close', () =>
      streams.every(({ closeCode }) => closeCode === SOCKET_CLOSE.signedOut),
    );
    expect([(await me(session)).status, (await me(login)).status]).toEqual([401, 401]);
    expect((await me(token)).text).toContain('suspended until its next sign-in');
    expect(audit().at(-1)).toMatchObject({
      actor: { name: 'system' },
      detail: expect.stringContaining('suspended: the provider returned invalid_grant') as string,
    });

    provider.accounts.set('s1', claims);
    await signIn();
    expect([(await me(token)).status, (await me(login)).status]).toEqual([200, 401]);
  });

  test.each([200, 401, 403])('a UserInfo response %i without claims suspends the user', async (status) => {
    const session = await signIn();
    provider.failing.set('/me', status);
    await verify();
    expect((await me(session)).status).toBe(401);
  });

  test('new groups change the role of the user and of their tokens', async () => {
    const session = await signIn();
    const token = await createToken(session, 'ci');
    provider.accounts.set('s1', { groups: ['ops'] });
    await verify();
    expect((await me(token)).json).toMatchObject({ role: 'operator' });
    expect((await me(session)).status).toBe(401);
    expect(audit().at(-1)?.detail).toMatch(/from deployer to operator.*groups removed: dev/);
  });

  test('new settings apply to existing users at once', async () => {
    const token = await createToken(await signIn(), 'ci');
    await configure({ roleMappings: [], allowedGroups: ['dev'] });
    await until('the role changes', () => stored().isProjectMember === true);
    await configure({ allowedGroups: ['staff'] });
    await until('the suspension', () => stored().sso?.suspension !== undefined);
    expect((await me(token)).status).toBe(401);
  });

  test('a user who loses the last binding loses the session, streams and tokens', async () => {
    const token = await createToken(await signIn(), 'ci');
    await bind('user', 'ada');
    await configure({ roleMappings: [] });
    await until('the role changes', () => stored().isProjectMember === true);
    const session = await signIn();
    const stream = await follower.socket('/stream', session).open();
    expect((await me(token)).status).toBe(200);
    const params = { project: 'default', kind: 'user', subject: 'ada' } as const;
    await leader.local().call('removeRoleBinding', { params });
    expect([(await me(session)).status, (await me(token)).status]).toEqual([401, 401]);
    await until('the stream closes', () => stream.closeCode === SOCKET_CLOSE.signedOut);
    cluster.elect(cluster.managers[1]);
    await until('the suspension', () => stored().sso?.suspension !== undefined);
    expect((await user()).sessions).toBe(0);
  });

  test('removing the settings ends access', async () => {
    const token = await createToken(await signIn(), 'ci');
    await leader.local().call('removeSso', {});
    expect((await me(token)).text).toContain('no longer configured');
    await until('the refresh token is deleted', () => stored().sso?.encryptedRefreshToken === undefined);
  });

  test.each(['/token', '/me'])(
    'while %s fails, access lasts for the grace period, and then resumes',
    async (path) => {
      const session = await signIn();
      provider.failing.set(path, 503);
      age();
      await expect
        .poll(async () => (await leader.local().call('getSso', {})).item?.error)
        .toContain('HTTP 503');
      expect(await findingCodes()).toEqual(['cluster.sso']);
      expect((await me(session)).status).toBe(200);
      age(9 * HOUR_MS);
      expect((await me(session)).text).toContain('has not confirmed the account');
      provider.failing.clear();
      cluster.elect(cluster.managers[1]);
      await expect.poll(async () => (await me(session)).status).toBe(200);
      expect(await findingCodes()).toEqual([]);
    },
  );

  test('without a refresh token, access ends with the check interval, and the status reports that', async () => {
    await configure({ promptsForConsent: false });
    const token = await createToken(await signIn(), 'ci');
    await expect.poll(findingCodes).toEqual(['cluster.ssoNoRefresh']);
    age(5 * 60_000);
    expect((await me(token)).status).toBe(401);
    expect((await status()).error).toContain('issued no refresh token');
    await signIn();
    expect((await me(token)).status).toBe(200);
  });

  test('a restored cluster uses no refresh token until its recovery is finished', async () => {
    await signIn();
    cluster.commit((tx) => tx.patch('cluster', cluster.clusterId, { recovery: { sinceMs: tx.nowMs } }));
    provider.requests.length = 0;
    age();
    await expect
      .poll(async () => (await leader.local().call('getSso', {})).item?.error)
      .toContain('recovery');
    expect(provider.requests).not.toContain('/token');
  });
});

describe('administration', () => {
  test('users of the provider get no password and no local role', async () => {
    await signIn();
    const params = { user: 'ada' };
    const root = leader.local();
    await expect(root.call('patchUser', { params, body: { password: PASSWORD } })).rejects.toThrow(
      'single sign-on',
    );
    await expect(root.call('patchUser', { params, body: { role: 'deployer' } })).rejects.toThrow(
      'single sign-on',
    );
    await expect(root.call('createPasswordLink', { params })).rejects.toThrow('single sign-on');
  });

  test('the last local administrator stays, the provider can demote its own, and root can create one', async () => {
    provider.accounts.set('s1', { preferred_username: 'ada', groups: ['platform'] });
    await signIn();
    const root = leader.local();
    await expect(root.call('removeUser', { params: { user: 'ada' } })).rejects.toThrow('last administrator');
    const { token } = await root.call('createSetupToken', {});
    await leader.client({}).call('setUp', { body: { token, username: 'local', password: PASSWORD } });
    await expect(root.call('removeUser', { params: { user: 'local' } })).rejects.toThrow(
      'without the identity provider',
    );
    provider.accounts.set('s1', { groups: ['ops'] });
    await verify();
    expect(await user()).toMatchObject({ role: 'operator' });
  });

  test('secrets appear in no response, audit entry or log, and are not sent to a new issuer', async () => {
    await signIn();
    const root = leader.local();
    const responses = [
      await root.call('getSso', {}),
      await root.call('getCluster', {}),
      await root.call('listUsers', {}),
    ];
    const text = JSON.stringify([responses, audit(), leader.logLines]);
    const { encryptedClientSecret } = cluster.first.view((tx) => tx.cluster()!.sso!);
    for (const secret of [
      provider.settings.clientSecret,
      encryptedClientSecret,
      stored().sso?.encryptedRefreshToken,
    ]) {
      expect(text.includes(secret!)).toBe(false);
    }
    await expect(configure({ issuer: `${provider.issuer}/other` })).rejects.toThrow(
      'enter the client secret again',
    );
  });

  test('the connection test names what is wrong', async () => {
    const run = () => leader.local().call('testSso', {});
    expect(await run()).toEqual({ scopes: ['openid', 'profile', 'email', 'offline_access', 'groups'] });
    await configure({ clientSecret: 'wrong' });
    await expect(run()).rejects.toThrow('the client ID or the client secret is wrong');
    provider.failing.set('/jwks', 404);
    await expect(run()).rejects.toThrow('cannot read the signing keys');
    await configure({ ...provider.settings, issuer: `${provider.issuer}/wrong` });
    await expect(run()).rejects.toThrow(/cannot read the metadata of .*HTTP 404/);
  });

  test('the status reports a wrong client secret without a test, and the result of each test', async () => {
    await configure({ clientSecret: 'wrong' });
    await expect.poll(async () => (await status()).checkedAtMs).toBeDefined();
    expect((await status()).error).toContain('the client secret is wrong');
    await configure(provider.settings);
    await expect.poll(async () => (await status()).checkedAtMs).toBeDefined();
    expect((await status()).error).toBeUndefined();
    provider.failing.set('/jwks', 404);
    await expect(leader.local().call('testSso', {})).rejects.toThrow('signing keys');
    expect((await status()).error).toContain('signing keys');
    provider.failing.clear();
    await leader.local().call('testSso', {});
    await expect.poll(async () => (await status()).error).toBeUndefined();
  });

  test.each([
    [{ scopes: ['profile'] }, 'must include openid'],
    [{ checkIntervalMs: 5 * HOUR_MS }, 'twice the check interval'],
    [{ consoleUrls: [`${CONSOLE}/login`] }, 'without a path'],
    [{ consoleUrls: ['http://skep.test'] }, 'only on loopback'],
    [{ caPem: 'text' }, 'PEM format'],
  ])('rejects the settings %j', async (body, message) => {
    await expect(configure(body)).rejects.toThrow(message);
  });

  test('another spelling of the issuer is the same provider', async () => {
    const session = await signIn();
    await configure({ issuer: `${provider.issuer.replace('localhost', 'LOCALHOST')}/` });
    expect((await me(session)).status).toBe(200);
  });
});

describe('CLI login', () => {
  const start = () =>
    follower
      .client({})
      .call('startCliLogin', { body: { hostname: 'laptop', origin: follower.origin, days: 7 } });
  const poll = (deviceCode: string) => follower.client({}).call('pollCliLogin', { body: { deviceCode } });
  const decide = (headers: Credentials, userCode: string, isApproved = true) =>
    follower.client(headers).call('decideCliLogin', { body: { userCode, isApproved } });

  test('returns one token of the approving user', async () => {
    const session = await signIn();
    for (const count of [1, 2]) {
      const { deviceCode, userCode, url } = await start();
      expect(url).toBe(`${CONSOLE}/login/cli`);
      expect(await poll(deviceCode)).toEqual({ login: null });
      const body = { userCode: ` ${userCode.toLowerCase()}` };
      const pending = await follower.client(session).call('findCliLogin', { body });
      expect(pending).toEqual({ hostname: 'laptop', from: '127.0.0.1', days: 7 });
      await decide(session, userCode);
      await expect(decide(session, userCode)).rejects.toThrow('already used');
      const { login } = await poll(deviceCode);
      expect((await me({ authorization: `Bearer ${login!.token}` })).json).toMatchObject({
        role: 'deployer',
      });
      await expect(poll(deviceCode)).rejects.toThrow('start it again');
      expect((await user()).logins).toBe(count);
    }
  });

  test('has the roles that projects bind to a group, until the user leaves it', async () => {
    await leader.local().call('createProject', { body: { name: 'staging' } });
    const params = { project: 'staging', kind: 'group', subject: 'qa' } as const;
    await leader.local().call('putRoleBinding', { params, body: { role: 'deployer' } });
    await configure({ allowedGroups: ['staff'] });
    provider.accounts.set('s1', { preferred_username: 'ada', groups: ['qa', 'staff'] });
    const { deviceCode, userCode } = await start();
    await decide(await signIn(), userCode);
    const login = { authorization: `Bearer ${(await poll(deviceCode)).login!.token}` };
    const inStaging = { ...login, [PROJECT_HEADER]: 'staging' };
    const create = async (headers: Credentials, name: string): Promise<number> =>
      (await follower.request('POST', '/api/v1/secrets', { headers, body: { name, data: 'eA==' } })).status;
    expect([
      await create(inStaging, 'a'),
      await create({ ...login, [PROJECT_HEADER]: 'default' }, 'b'),
    ]).toEqual([201, 403]);
    const logs = await follower.socket('/logs/stream', inStaging).open();
    provider.accounts.set('s1', { groups: ['staff'] });
    await verify();
    await until('the stream closes', () => logs.closeCode === SOCKET_CLOSE.forbidden);
    expect(await create(inStaging, 'c')).toBe(403);
  });

  test('returns no token after a denial, to an approving token, or after the session has ended', async () => {
    const session = await signIn();
    const [denied, orphaned] = [await start(), await start()];
    await expect(decide(await createToken(session, 'ci'), denied.userCode)).rejects.toThrow(
      'signed in to the console',
    );
    await decide(session, denied.userCode, false);
    await expect(poll(denied.deviceCode)).rejects.toThrow('denied');
    await decide(session, orphaned.userCode);
    await leader.client(session).call('signOut', {});
    await expect(poll(orphaned.deviceCode)).rejects.toThrow('sign in again');
  });
});
