import { afterAll, beforeAll, expect, test } from 'vitest';

import type { Client } from '@skep/contract';
import { DevVault } from '@skep/controlplane/testing';
import { reservePort, until } from '@skep/kernel/testing';

import { ProjectFixture } from './project-fixture.ts';
import { secretsOf, visibleText } from './secret-fixture.ts';

// Follows one project from its first connection to a real Vault server. Each test builds on the previous one.

const fixture = new ProjectFixture();
const vault = new DevVault(`127.0.0.1:${String(await reservePort())}`);
const { address } = vault;
const params = { stack: 'shop' };
const SOURCE = `services: {web: {image: app:1, secrets: [user, password]}}
secrets:
  user: {x-skep: {vault: secret/shop/db#user}}
  password: {x-skep: {vault: secret/shop/db#password}}
`;
let api: Client;

const put = (data: object): Promise<unknown> => vault.call('POST', 'secret/data/shop/db', { data });
const createSecret = (name: string, reference: string, client = api): Promise<unknown> =>
  client.call('createSecret', { body: { name, labels: { 'skep.vault': reference } } });
const finishUpdate = (): unknown =>
  fixture.cluster.commit((tx) =>
    tx.patch('service', fixture.service('shop_web').id, { updateStatus: undefined }),
  );
const errors = async (): Promise<unknown[]> =>
  (await api.call('syncVault', {})).item.secrets.flatMap(({ error }) => error ?? []);

beforeAll(async () => {
  await Promise.all([fixture.start(['staging']), vault.ready()]);
  api = fixture.root();
  const policy = ['secret/data/shop/*', 'old/*', 'totp/*'].map(
    (path) => `path "${path}" { capabilities = ["read"] }`,
  );
  await vault.call('PUT', 'sys/policies/acl/shop', { policy: policy.join('\n') });
  await vault.call('POST', 'sys/mounts/old', { type: 'kv' });
  await vault.call('POST', 'sys/mounts/totp', { type: 'totp' });
  await vault.call('POST', 'sys/auth/approle', { type: 'approle' });
  await vault.call('POST', 'auth/approle/role/skep', { token_policies: 'shop', token_ttl: '2s' });
  await put({ user: 'PLANTED-ann', password: 'PLANTED-1' });
});

afterAll(() => Promise.all([fixture.stop(), vault.stop()]));

test('only an administrator connects a project, and the credential is tested first', async () => {
  await expect(api.call('deployStack', { params, body: { source: SOURCE } })).rejects.toThrow(
    'project default has no Vault server',
  );
  await expect(api.call('setVault', { body: { address, credential: 'wrong' } })).rejects.toThrow(
    'the token is wrong or has expired',
  );
  const { auth } = (await vault.call('POST', 'auth/token/create', { policies: ['shop'], period: '3s' })) as {
    auth: { client_token: string };
  };
  const body = { address, credential: auth.client_token };
  const deployer = fixture.leader.client(await fixture.leader.bearer('deployer'));
  await expect(deployer.call('setVault', { body })).rejects.toMatchObject({ code: 'permission_denied' });
  expect((await api.call('setVault', { body })).item.settings).toEqual({ address });
  await expect(api.call('setVault', { body: { address: 'http://127.0.0.1:1' } })).rejects.toThrow(
    'needs a credential',
  );
  await api.call('deployStack', { params, body: { source: SOURCE } });
  expect(secretsOf(fixture, 'shop_web')).toEqual({ user: 'PLANTED-ann', password: 'PLANTED-1' });
  expect(await visibleText(fixture, api, 'shop')).not.toContain(auth.client_token);
  const token = (await vault.call('POST', 'auth/token/lookup', { token: auth.client_token })) as {
    data: object;
  };
  expect(token.data).toHaveProperty('last_renewal');
});

test('with an AppRole, changed values start one rollout, and appear nowhere', async () => {
  const role = (await vault.call('GET', 'auth/approle/role/skep/role-id')) as { data: { role_id: string } };
  const id = (await vault.call('POST', 'auth/approle/role/skep/secret-id')) as {
    data: { secret_id: string };
  };
  await api.call('setVault', {
    body: { address, appRole: { roleId: role.data.role_id }, credential: id.data.secret_id },
  });
  expect(await errors()).toEqual([]);
  await vault.call('PUT', 'sys/leases/revoke-prefix/auth/approle');
  await put({ user: 'PLANTED-bob', password: 'PLANTED-2' });
  expect(await errors()).toEqual([]);
  await until('the service is updated', () => secretsOf(fixture, 'shop_web')['password'] === 'PLANTED-2');
  expect(secretsOf(fixture, 'shop_web')).toEqual({ user: 'PLANTED-bob', password: 'PLANTED-2' });
  const rotations = fixture.cluster.store
    .view()
    .list('deployment')
    .filter(({ trigger }) => trigger === 'rotation');
  expect(rotations.map(({ message }) => message)).toEqual([expect.stringContaining('new value from Vault')]);
  const text = await visibleText(fixture, api, 'shop');
  expect([
    text.includes('PLANTED'),
    text.includes(id.data.secret_id),
    text.includes('secret.rotate'),
    text.includes('vault.use'),
  ]).toEqual([false, false, true, true]);
  finishUpdate();
});

test('a rollback of the stack keeps the current value, and a manual rotation is rejected', async () => {
  await api.call('deployStack', { params, body: { source: SOURCE.replace('app:1', 'app:2') } });
  await api.call('deployStack', { params, body: { revision: 1 } });
  expect(secretsOf(fixture, 'shop_web')['password']).toBe('PLANTED-2');
  await expect(
    api.call('rotateSecret', { params: { secret: 'shop_user' }, body: { data: 'eA==' } }),
  ).rejects.toThrow('change the value there');
  finishUpdate();
});

test('reads an engine of version 1, and a value that is not text', async () => {
  await vault.call('POST', 'old/a b', { json: { a: [1] } });
  await createSecret('old', 'old/a b#json');
  expect(Buffer.from(fixture.cluster.store.view().byName('secret', 'old')!.data).toString()).toBe(
    '{"a":[1]}',
  );
});

test.each([
  ['secret/shop/db#token', 'has no value for the key token'],
  ['secret/shop/none#a', 'does not exist in Vault'],
  ['secret/other#a', 'allow "read" on secret/data/other'],
  ['nowhere/a#b', 'check the path and the policy'],
  ['totp/code/a#code', 'use a KV engine'],
  ['secret/shop/../other#a', 'such as secret/shop#password'],
  ['secret/shop/db', 'such as secret/shop#password'],
])('rejects the reference %s', async (reference, message) => {
  await expect(createSecret('bad', reference)).rejects.toThrow(message);
});

test('another project, and a token for one stack, cannot read further values', async () => {
  await expect(createSecret('x', 'secret/shop/db#user', fixture.root('staging'))).rejects.toThrow(
    'project staging has no Vault server',
  );
  const { token } = await api.call('createToken', {
    body: { name: 'ci', role: 'deployer', days: 1, project: 'default', stack: 'shop' },
  });
  const ci = fixture.leader.client({ authorization: `Bearer ${token}` });
  await ci.call('deployStack', { params, body: { source: SOURCE } });
  const source = SOURCE.replace('secret/shop/db#user', '"old/a b#json"');
  await expect(ci.call('deployStack', { params, body: { source } })).rejects.toThrow(
    'add the Vault value old/a b#json',
  );
});

test('a deleted value and an outage change no secret and block no release, and are a finding', async () => {
  await vault.call('DELETE', 'secret/data/shop/db');
  expect(await errors()).toEqual(Array(2).fill(expect.stringContaining('its latest version is deleted')));
  await vault.call('PUT', 'sys/seal');
  expect(await errors()).toEqual(Array(3).fill(expect.stringContaining('Vault is sealed')));
  await vault.stop();
  const { warnings } = await api.call('deployStack', {
    params,
    body: { source: SOURCE.replace('app:1', 'app:3') },
  });
  expect(warnings).toContainEqual(
    expect.stringContaining('secret shop_user keeps its current value: cannot connect'),
  );
  expect(secretsOf(fixture, 'shop_web')).toEqual({ user: 'PLANTED-bob', password: 'PLANTED-2' });
  expect(JSON.stringify(await api.call('listFindings', {}))).toContain('service.vaultFailing');
  await api.call('removeVault', {});
  expect((await api.call('getVault', {})).settings).toBeNull();
});
