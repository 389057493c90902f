import { afterAll, beforeAll, expect, test } from 'vitest';

import type { Client } from '@skep/contract';
import type { AuditRecord } from '@skep/model';

import { sha256Of } from '../src/access/credential.ts';
import { isSameCredential, localPrincipal, type Principal } from '../src/access/principal.ts';
import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const cluster = new FakeCluster(2);
let leader: TestApiServer;
let follower: TestApiServer;

beforeAll(async () => {
  leader = await TestApiServer.start(cluster.first);
  follower = await TestApiServer.start(cluster.managers[1]!);
  for (const name of ['ada', 'bob']) {
    cluster.commit((tx) => tx.create('user', { id: `${name}1`, name, role: 'admin', passwordHash: '' }));
  }
});

afterAll(() => Promise.all([leader.stop(), follower.stop()]));

/** Returns a client of the follower. */
function withToken(id: string, name: string, ownerId: string): Client {
  const token = { id, name, ownerId, role: 'admin', tokenSha256: sha256Of(id) } as const;
  cluster.commit((tx) => tx.create('apiToken', { ...token, expiresAtMs: Date.now() + 600_000 }));
  return follower.client({ authorization: `Bearer ${id}` });
}

function lastEntry(): AuditRecord | undefined {
  const records = cluster.first.historyAfter(0).map(({ record }) => record);
  return records.findLast((record) => record.type === 'audit');
}

test.each([
  ['ada', 'cli on host', 'user:ada'],
  ['bob', 'cli on host', 'user:bob'],
  ['ada', 'ci', 'token:ci (ada)'],
  ['bob', 'ci', 'token:ci (bob)'],
])('the token of %s named "%s" acts as %s', async (user, name, actor) => {
  const id = `${user}${String(name.length)}`;
  const client = withToken(id, name, `${user}1`);
  const identity = {
    actor: { name: actor },
    user: { id: `${user}1`, name: user },
    credential: { type: 'token', id, name },
  };
  await client.call('createConfig', { body: { name: id, data: 'eA==' } });
  expect(lastEntry()).toMatchObject({ action: 'config.create', ...identity });
  await client.call('getJoinTokens');
  expect(lastEntry()).toMatchObject({ action: 'joinToken.read', ...identity });
  await client.call('removeToken', { params: { token: id } });
  expect(lastEntry()).toMatchObject({ action: 'token.remove', ...identity });
});

test('a sign-in names its session, and a change of a user has the old and new values', async () => {
  const credentials = { username: 'eve', password: 'PLANTED password' };
  await leader
    .local()
    .call('createUser', { body: { name: 'eve', password: credentials.password, role: 'deployer' } });
  await leader.request('POST', '/api/v1/session', {
    body: credentials,
    headers: { 'x-requested-with': 'test' },
  });
  const [session] = cluster.store.view().list('session');
  expect(lastEntry()).toMatchObject({
    user: { name: 'eve' },
    credential: { type: 'session', id: session?.id },
  });
  await leader
    .local()
    .call('patchUser', { params: { user: 'eve' }, body: { role: 'viewer', disabled: true } });
  expect(lastEntry()?.changes).toEqual([
    { kind: 'user', name: 'eve', path: 'disabled', after: 'true' },
    { kind: 'user', name: 'eve', path: 'role', before: '"deployer"', after: '"viewer"' },
  ]);
  expect(JSON.stringify(cluster.first.historyAfter(0))).not.toMatch(/PLANTED|argon2/);
});

test('tokens with the same name are different credentials', () => {
  const token: Principal = { ...localPrincipal('h', 'api'), kind: 'token', id: 'token:ci', tokenId: 't1' };
  expect(isSameCredential(token, { ...token, from: 'elsewhere' })).toBe(true);
  expect(isSameCredential(token, { ...token, tokenId: 't2' })).toBe(false);
});
