import { execFileSync } from 'node:child_process';

import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { type BodyOf, type Client } from '@skep/contract';
import { until } from '@skep/kernel/testing';
import type { SecondFactorPolicy } from '@skep/model/second-factor';

import { accessStatusOf } from '../src/access/authorization.ts';
import { sessionPrincipal } from '../src/access/principal.ts';
import { FakeCluster } from './fake-cluster.ts';
import { FakePasskey } from './fake-passkey.ts';
import { TestApiServer, type TestResponse } from './test-api-server.ts';

const PASSWORD = 'correct horse battery';
const ADA = { username: 'ada', password: PASSWORD };
const ORIGIN = 'https://skep.example.com';
const STEP_MS = 30_000;

type Headers = Record<string, string>;

let cluster: FakeCluster;
let leader: TestApiServer;
let follower: TestApiServer;
let root: Client;
let anonymous: Client;

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  cluster = new FakeCluster(2);
  leader = await TestApiServer.start(cluster.managers[0]!);
  follower = await TestApiServer.start(cluster.managers[1]!);
  [root, anonymous] = [leader.local(), follower.client({})];
  await root.call('createUser', { body: { name: 'ada', role: 'admin', password: PASSWORD } });
});

afterEach(async () => {
  vi.useRealTimers();
  await Promise.all([leader.stop(), follower.stop()]);
});

const advance = (ms: number): void => void vi.setSystemTime(Date.now() + ms);
const failOver = (): void => cluster.elect(cluster.managers.find((manager) => manager !== cluster.leader));
const post = (path: string, body: object): Promise<TestResponse> =>
  follower.request('POST', `/api/v1${path}`, { body });
const signIn = (proof: object = {}): Promise<TestResponse> => post('/session', { ...ADA, ...proof });
const statusOf = async (headers: Headers): Promise<number> =>
  (await follower.request('GET', '/api/v1/me', { headers })).status;
const setPolicy = (requireSecondFactor: SecondFactorPolicy): Promise<unknown> =>
  root.call('patchCluster', { body: { requireSecondFactor } });

/** The code of an independent implementation, `steps` time steps from now. */
function codeOf(secret: string, steps = 0): string {
  const now = `@${String(Math.floor((Date.now() + steps * STEP_MS) / 1000))}`;
  return execFileSync('oathtool', ['--totp', '--base32', '--now', now, secret], { encoding: 'utf8' }).trim();
}

function sessionOf({ status, text, headers }: TestResponse): Headers {
  expect(status, text).toBe(201);
  return { cookie: headers.get('set-cookie')?.split(';')[0] ?? '', 'x-requested-with': 'console' };
}

function expectPrompt({ status, headers, json }: TestResponse, step: string): void {
  expect([status, headers.get('set-cookie')]).toEqual([401, null]);
  expect(json).toMatchObject({ details: { secondFactor: { step } } });
}

async function startTotp(proof: object = {}): Promise<{ ticket: string; secret: string }> {
  const { ticket, totp } = await anonymous.call('startEnrollment', {
    body: { ...ADA, ...proof, type: 'totp' },
  });
  return { ticket, secret: totp?.secret ?? '' };
}

async function enroll(): Promise<{ secret: string; codes: string[]; session: Headers }> {
  const { ticket, secret } = await startTotp();
  const response = await post('/session/enrollment/complete', { ticket, code: codeOf(secret) });
  advance(2 * STEP_MS);
  const codes = (response.json as { recoveryCodes: string[] }).recoveryCodes;
  return { secret, codes, session: sessionOf(response) };
}

async function tokenOf(session: Headers, name: string): Promise<Headers> {
  const { token } = await leader
    .client(session)
    .call('createToken', { body: { name, role: 'admin', days: 1 } });
  return { authorization: `Bearer ${token}` };
}

const audited = (): string[] =>
  cluster.first
    .historyAfter(0)
    .flatMap(({ record }) =>
      record.type === 'audit' ? `${record.action} ${record.outcome} ${record.detail ?? ''}`.trim() : [],
    );

describe('TOTP', () => {
  test('accepts a code once, within one step, on any leader', async () => {
    const { secret } = await enroll();
    const response = await signIn();
    expectPrompt(response, 'verify');
    expect(response.text).toContain('swarm login');
    expect((await signIn({ code: codeOf(secret), password: 'wrong' })).text).not.toContain('secondFactor');
    expect((await signIn({ code: codeOf(secret, 2) })).text).toContain('the code is wrong');
    sessionOf(await signIn({ code: codeOf(secret, -1).replace(/^.../, '$& ') }));
    const code = codeOf(secret, 1);
    const concurrent = await Promise.all([signIn({ code }), signIn({ code })]);
    expect(concurrent.map(({ status }) => status).sort()).toEqual([201, 401]);
    failOver();
    expect((await signIn({ code })).text).toContain('already used');
    expect((await signIn({ code: codeOf(secret) })).text).toContain('already used');
    expect(audited()).toEqual(
      expect.arrayContaining([
        'secondFactor.create ok authenticator app',
        'session.create ok with an authenticator app',
        'session.create denied wrong second factor',
      ]),
    );
  });

  test('backs off after five wrong codes, also on a new leader, but accepts a recovery code', async () => {
    const { secret, codes } = await enroll();
    const guess = async (): Promise<number> => (await signIn({ code: codeOf(secret, 100) })).status;
    for (let count = 0; count < 5; count += 1) {
      expect(await guess()).toBe(401);
    }
    failOver();
    expect((await signIn({ code: codeOf(secret) })).json).toMatchObject({
      details: { retryAfterSeconds: 30 },
    });
    advance(30_000);
    expect(await guess()).toBe(401);
    advance(59_000);
    expect(await guess()).toBe(429);
    sessionOf(await signIn({ code: codes[0]?.toUpperCase().replaceAll('-', ' ') }));
    expect((await signIn({ code: codes[0] })).status).toBe(401);
    sessionOf(await signIn({ code: codeOf(secret) }));
  });

  test('an enrollment survives a failover and a wrong code, and works once', async () => {
    const { ticket, secret } = await startTotp();
    const complete = (steps = 0) =>
      post('/session/enrollment/complete', { ticket, code: codeOf(secret, steps) });
    failOver();
    expect((await complete(5)).status).toBe(400);
    sessionOf(await complete());
    expect((await complete()).status).toBe(412);
    expect((await signIn({ code: codeOf(secret) })).text).toContain('already used');
  });

  test.each<[string, () => unknown]>([
    ['10 minutes', () => advance(600_000)],
    [
      'a new password',
      () => root.call('patchUser', { params: { user: 'ada' }, body: { password: `${PASSWORD}!` } }),
    ],
    ['another enrollment', enroll],
  ])('an enrollment ends after %s', async (_name, change) => {
    const { ticket, secret } = await startTotp();
    await change();
    expect((await post('/session/enrollment/complete', { ticket, code: codeOf(secret) })).status).toBe(412);
  });
});

describe('a passkey', () => {
  const start = (origin = ORIGIN) =>
    anonymous.call('startEnrollment', { body: { ...ADA, type: 'passkey', origin } });
  const challenge = async () =>
    (await anonymous.call('createPasskeyChallenge', { body: { ...ADA, origin: ORIGIN } })).options;

  test('signs a challenge once, at its own origin, on any leader', async () => {
    const key = new FakePasskey(ORIGIN);
    const { ticket, passkeyOptions } = await start();
    sessionOf(await post('/session/enrollment/complete', { ticket, passkey: key.create(passkeyOptions) }));
    const options = await challenge();
    const passkey = key.get(options);
    const { signature } = new FakePasskey(ORIGIN).get(options).response;
    for (const wrong of [
      key.get(options, `${ORIGIN}:8443`),
      key.get(passkeyOptions),
      { ...passkey, response: { ...passkey.response, signature } },
    ]) {
      expect((await signIn({ passkey: wrong })).status).toBe(401);
    }
    failOver();
    sessionOf(await signIn({ passkey }));
    failOver();
    expect((await signIn({ passkey })).status).toBe(401);
    const late = key.get(await challenge());
    advance(600_000);
    expect((await signIn({ passkey: late })).status).toBe(401);
    expect((await signIn({ code: 'guess' })).status).toBe(429);
  });

  test.each(['https://10.0.0.1:8377', 'https://[::1]', 'http://skep.example.com'])(
    'is unavailable at %s',
    async (origin) => {
      await expect(start(origin)).rejects.toThrow('passkeys require HTTPS and a host name');
    },
  );

  test('with an attestation certificate is rejected before the certificate is read', async () => {
    const { ticket, passkeyOptions } = await start();
    const passkey = new FakePasskey(ORIGIN).create(passkeyOptions, 'packed', new Map([['x5c', []]]));
    expect((await post('/session/enrollment/complete', { ticket, passkey })).text).toContain('not requested');
  });
});

describe('a change of factors', () => {
  test('the first factor revokes the other sessions and CLI logins', async () => {
    const [own, other] = [sessionOf(await signIn()), sessionOf(await signIn())];
    const [login, token] = [await tokenOf(own, 'cli on laptop'), await tokenOf(own, 'ci')];
    const { ticket, secret } = await startTotp();
    await follower.client(own).call('createSecondFactor', { body: { ticket, code: codeOf(secret) } });
    expect(await Promise.all([own, other, login, token].map(statusOf))).toEqual([200, 401, 401, 200]);
  });

  test('requires the password and a factor', async () => {
    const { secret, codes, session } = await enroll();
    const client = follower.client(session);
    const params = { factor: (await client.call('listSecondFactors', {})).factors[0]?.id ?? '' };
    const incomplete: BodyOf<'createRecoveryCodes'>[] = [
      { password: PASSWORD },
      { password: PASSWORD, code: 'wrong' },
      { password: 'wrong', code: codeOf(secret) },
    ];
    for (const body of incomplete) {
      const denied = { code: 'permission_denied' };
      await expect(client.call('removeSecondFactor', { params, body })).rejects.toMatchObject(denied);
      await expect(client.call('createRecoveryCodes', { body })).rejects.toMatchObject(denied);
      await expect(startTotp(body)).rejects.toMatchObject({ code: 'unauthenticated' });
    }
    const { recoveryCodes } = await client.call('createRecoveryCodes', {
      body: { password: PASSWORD, code: codeOf(secret) },
    });
    expect((await signIn({ code: codes[0] })).status).toBe(401);
    const body = { password: PASSWORD, code: recoveryCodes[0] ?? '' };
    await setPolicy('all');
    await expect(client.call('removeSecondFactor', { params, body })).rejects.toThrow('add another one');
    await setPolicy('off');
    await client.call('removeSecondFactor', { params, body });
    sessionOf(await signIn());
  });

  test('a new authenticator app replaces the old one, and keeps the recovery codes', async () => {
    const old = await enroll();
    const { ticket, secret } = await startTotp({ code: old.codes[0] });
    const client = follower.client(old.session);
    const created = await client.call('createSecondFactor', { body: { ticket, code: codeOf(secret) } });
    expect(created.recoveryCodes).toBeUndefined();
    expect(await client.call('listSecondFactors', {})).toMatchObject({ factors: [{}], recoveryCodesLeft: 9 });
    expect((await signIn({ code: codeOf(old.secret, 1) })).status).toBe(401);
    sessionOf(await signIn({ code: codeOf(secret, 1) }));
  });

  test('only another administrator resets them', async () => {
    const { session } = await enroll();
    const reset = (client: Client) => client.call('resetSecondFactor', { params: { user: 'ada' } });
    await expect(reset(follower.client(session))).rejects.toThrow('your own');
    await expect(reset(follower.client(await leader.bearer('deployer')))).rejects.toThrow('user.write');
    expect((await reset(root)).item.secondFactors).toEqual([]);
    expect(await statusOf(session)).toBe(401);
    sessionOf(await signIn());
    expect(audited()).toContain('secondFactor.reset ok');
  });
});

test('a password link sets the password, but opens no session', async () => {
  const { secret } = await enroll();
  const { token } = await root.call('createPasswordLink', { params: { user: 'ada' } });
  const password = 'another long password';
  expectPrompt(await post('/session/password-link', { token, password }), 'verify');
  sessionOf(await signIn({ password, code: codeOf(secret) }));
});

describe('the cluster setting', () => {
  test('ends sessions, sockets and CLI logins without a factor, until the user enrolls', async () => {
    await root.call('createUser', { body: { name: 'bob', role: 'viewer', password: PASSWORD } });
    const [ada, bob] = [sessionOf(await signIn()), sessionOf(await signIn({ username: 'bob' }))];
    const all = [ada, await tokenOf(ada, 'cli on laptop'), await tokenOf(ada, 'ci'), bob];
    const socket = await follower.socket('/stream', ada).open();
    await setPolicy('admins');
    expect(await Promise.all(all.map(statusOf))).toEqual([401, 401, 200, 200]);
    await until('the socket is closed', () => socket.closeCode !== undefined);
    expect(socket.closeCode).toBe(4401);
    expect(await root.call('getUser', { params: { user: 'ada' } })).toMatchObject({ mustEnroll: true });
    expectPrompt(await signIn(), 'enroll');
    const { session } = await enroll();
    await setPolicy('all');
    expect(await Promise.all([...all, session].map(statusOf))).toEqual([401, 401, 200, 401, 200]);
    expect(audited().join()).toMatch(/requireSecondFactor.*off.*admins/);
  });

  test('does not apply to users of single sign-on', async () => {
    await setPolicy('all');
    const { id, mustEnroll } = await root.call('getUser', { params: { user: 'ada' } });
    const sso = { issuer: 'https://id.example.com', subject: '1', verifiedAtMs: Date.now() };
    cluster.commit((tx) => tx.patch('user', id, { sso }));
    expect(mustEnroll).toBe(true);
    expect(await root.call('getUser', { params: { user: 'ada' } })).not.toHaveProperty('mustEnroll');
  });

  test('applies to the administrator that a setup link creates', async () => {
    await setPolicy('admins');
    const { token } = await root.call('createSetupToken', {});
    expectPrompt(await post('/bootstrap/setup', { token, username: 'eve', password: PASSWORD }), 'enroll');
  });
});

test('no later response, history record or log line has a secret or its stored form', async () => {
  const { secret, codes, session } = await enroll();
  const signedIn = await signIn({ code: codes[0] });
  const reads = await Promise.all(
    ['/users', '/users/ada', '/me', '/me/second-factors', '/cluster'].map((path) =>
      follower.request('GET', `/api/v1${path}`, { headers: session }),
    ),
  );
  const stored = JSON.stringify(cluster.store.view().byName('user', 'ada')?.secondFactor);
  const storedSecrets = stored.match(/[\w-]{60,}/g) ?? [];
  expect(storedSecrets).toHaveLength(10);
  expect(reads[1]?.json).toMatchObject({ secondFactors: ['totp'] });
  const visible = JSON.stringify([
    signedIn,
    reads,
    cluster.first.historyAfter(0),
    leader.logLines,
    follower.logLines,
  ]);
  expect([secret, ...codes].filter((text) => stored.includes(text))).toEqual([]);
  expect([secret, ...codes, ...storedSecrets].filter((text) => visible.includes(text))).toEqual([]);
});

describe('on the internet', () => {
  const DAY_MS = 86_400_000;
  /** The requests stay on loopback. The header is that of a reverse proxy. */
  const postFrom = (client: string, path: string, body: object): Promise<TestResponse> =>
    follower.request('POST', `/api/v1${path}`, { body, headers: { 'x-forwarded-for': client } });
  const CLIENT = '203.0.113.7';
  const start = (): Promise<TestResponse> =>
    postFrom(CLIENT, '/session/enrollment', { ...ADA, type: 'totp' });

  function setApiUrl(apiUrl: string): void {
    const { nodeId } = cluster.managers[1]!;
    cluster.commit((tx) =>
      tx.patch('node', nodeId, { manager: { ...tx.get('node', nodeId)!.manager!, apiUrl } }),
    );
  }

  test.each(['https://203.0.113.1:8377', 'https://[2001:db8::1]:8377'])(
    'a manager at %s requires a factor of administrators, regardless of the setting',
    async (apiUrl) => {
      await setPolicy('off');
      setApiUrl('https://10.0.0.1:8377');
      const session = sessionOf(await signIn());
      const credentials = [session, await tokenOf(session, 'cli on laptop'), await tokenOf(session, 'ci')];
      setApiUrl(apiUrl);
      expect(await Promise.all(credentials.map(statusOf))).toEqual([401, 401, 200]);
      expectPrompt(await signIn(), 'enroll');
      expect(await statusOf((await enroll()).session)).toBe(200);
      await root.call('createUser', { body: { name: 'bob', role: 'deployer', password: PASSWORD } });
      sessionOf(await postFrom(CLIENT, '/session', { ...ADA, username: 'bob' }));
    },
  );

  test.each([CLIENT, `10.0.0.9, ${CLIENT}:4000, 10.0.0.8`, '[2001:db8::7]:4000', `::ffff:${CLIENT}`])(
    'the client %s needs a factor at a private manager',
    async (client) => {
      expectPrompt(await postFrom(client, '/session', ADA), 'enroll');
      sessionOf(await postFrom('192.168.1.7', '/session', ADA));
    },
  );

  test('a session that only a password has opened is invalid at a public address', async () => {
    sessionOf(await signIn());
    const statusAt = (from: string) =>
      cluster.first.view((tx) =>
        accessStatusOf(tx, sessionPrincipal(tx.byName('user', 'ada')!, tx.list('session')[0]!, from), 0),
      );
    expect(statusAt('10.0.0.7')).toHaveProperty('grants');
    expect(statusAt(CLIENT)).toHaveProperty('ended');
  });

  test('a proxy with a public name that reports no client counts as the internet, and locks no one out', async () => {
    const proxy = { 'x-forwarded-host': 'skep.example.com' };
    const signInAtProxy = (): Promise<TestResponse> =>
      follower.request('POST', '/api/v1/session', { body: ADA, headers: proxy });
    const session = sessionOf(await signIn());
    const credentials = [session, await tokenOf(session, 'cli on laptop'), await tokenOf(session, 'ci')];
    const statuses = credentials.map((each) => statusOf({ ...each, ...proxy }));
    expect(await Promise.all(statuses)).toEqual([401, 401, 200]);
    expectPrompt(await signInAtProxy(), 'enroll');
    advance(DAY_MS + 1000);
    expect((await signInAtProxy()).json).toMatchObject({ code: 'failed_precondition' });

    const enrolled = { ...(await enroll()).session, ...proxy };
    expect(await follower.client(enrolled).call('listSecondFactors')).toMatchObject({ isRequired: true });
    expectPrompt(await signInAtProxy(), 'verify');
  });

  test('an old password cannot set up the first factor, until root creates a link', async () => {
    advance(DAY_MS + 1000);
    for (const response of [await postFrom(CLIENT, '/session', ADA), await start()]) {
      expect(response.json).toMatchObject({ code: 'failed_precondition' });
      expect(response.headers.get('set-cookie')).toBeNull();
      expect(response.text).toContain('swarm user update --link ada');
    }
    await until('the audit entry', () => audited().join().includes('correct password from a public address'));
    const { token } = await root.call('createPasswordLink', { params: { user: 'ada' } });
    expect((await start()).json).toMatchObject({ code: 'failed_precondition' });
    expectPrompt(await postFrom(CLIENT, '/session/password-link', { token, password: PASSWORD }), 'enroll');
    const { ticket, totp } = (await start()).json as { ticket: string; totp: { secret: string } };
    sessionOf(await postFrom(CLIENT, '/session/enrollment/complete', { ticket, code: codeOf(totp.secret) }));
  });

  test('root recovers an account with a reset', async () => {
    await enroll();
    advance(DAY_MS);
    expectPrompt(await postFrom(CLIENT, '/session', ADA), 'verify');
    await root.call('resetSecondFactor', { params: { user: 'ada' } });
    expectPrompt(await postFrom(CLIENT, '/session', ADA), 'enroll');
  });
});
