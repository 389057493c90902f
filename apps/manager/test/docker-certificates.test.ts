import { X509Certificate, generateKeyPairSync, hash } from 'node:crypto';
import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';

import { DOCKER_GATE_PATHS, type BodyOf, type Client } from '@skep/contract';
import { sendRequest } from '@skep/io/http';
import type { Role } from '@skep/model';
import { createApiToken } from '@skep/orchestrator/admin/access/access';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';

import { sha256Of } from '../src/access/credential.ts';
import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const DAY_MS = 86_400_000;
const pemOf = (namedCurve: string): string =>
  generateKeyPairSync('ec', { namedCurve }).publicKey.export({ type: 'spki', format: 'pem' }).toString();
const publicKeyPem = pemOf('P-256');

let cluster: FakeCluster;
let server: TestApiServer;
let root: Client;

beforeEach(async () => {
  cluster = new FakeCluster(1);
  server = await TestApiServer.start(cluster.first);
  root = server.local();
  await root.call('patchDockerListener', { body: { isEnabled: true } });
  cluster.commit((tx) => tx.create('user', { id: 'ada1', name: 'ada', role: 'deployer', passwordHash: '' }));
});

afterEach(() => server.stop());

/** Returns a client with a token of ada, as after `swarm login`. */
function logIn(role: Role = 'deployer'): Client {
  const token = { name: `cli on ${role}`, role, tokenSha256: sha256Of(role), ownerId: 'ada1' };
  cluster.commit((tx) =>
    createApiToken(tx, { ...token, expiresAtMs: Date.now() + DAY_MS }, { newId: () => `login${role}` }),
  );
  return server.client({ authorization: `Bearer ${role}` });
}

async function issue(client: Client, fields: Partial<BodyOf<'createDockerCertificate'>> = {}) {
  const issued = await client.call('createDockerCertificate', {
    body: { name: 'laptop', days: 90, publicKeyPem, ...fields },
  });
  const sha256 = hash('sha256', new X509Certificate(issued.certificatePem).raw);
  const headers = { authorization: `Certificate ${sha256}`, 'x-skep-from': '192.0.2.7' };
  return { ...issued, sha256, headers, client: server.local(headers) };
}

const denied = (code: string) => ({ code });

test('a certificate has the role and name of its user, and does not outlive the token that requested it', async () => {
  const { client, item, certificatePem, caPem } = await issue(logIn());
  expect(await client.call('getMe')).toMatchObject({ principal: 'user:ada', role: 'deployer' });
  expect(item.expiresAtMs).toBeLessThanOrEqual(Date.now() + DAY_MS);
  const certificate = new X509Certificate(certificatePem);
  expect([certificate.subject, certificate.keyUsage]).toEqual(['CN=ada\nOU=deployer', ['1.3.6.1.5.5.7.3.2']]);
  expect(certificate.verify(new X509Certificate(caPem).publicKey)).toBe(true);
  expect(caPem).not.toBe((await root.call('getCluster')).ca.certificatePem);
  await root.call('patchUser', { params: { user: 'ada' }, body: { role: 'viewer' } });
  expect((await client.call('getMe')).role).toBe('viewer');
});

test.each<[string, (id: string) => unknown]>([
  ['revoking it', (certificate) => root.call('removeDockerCertificate', { params: { certificate } })],
  ['its expiry', (id) => cluster.commit((tx) => tx.patch('apiToken', id, { expiresAtMs: 1 }))],
  ['removing its token', () => root.call('removeToken', { params: { token: 'logindeployer' } })],
  [
    'an older leader removing its token',
    () => cluster.commit((tx) => tx.remove('apiToken', 'logindeployer')),
  ],
  ['revoking the sessions', () => root.call('endUserSessions', { params: { user: 'ada' } })],
  ['disabling the user', () => root.call('patchUser', { params: { user: 'ada' }, body: { disabled: true } })],
  ['removing the user', () => root.call('removeUser', { params: { user: 'ada' } })],
  ['replacing the CA', () => root.call('rotateDockerCa')],
])('%s ends the access of a certificate', async (_, end) => {
  const { client, item } = await issue(logIn());
  await end(item.id);
  await expect(client.call('getMe')).rejects.toMatchObject(denied('unauthenticated'));
});

test('the public digest of a certificate authenticates nobody but swarmd', async () => {
  const { sha256, headers, certificatePem } = await issue(root);
  const clients = [
    server.client(headers),
    server.local({ authorization: headers.authorization }),
    ...[sha256, `x509:${sha256}`, new X509Certificate(certificatePem).raw.toString('base64')].map((text) =>
      server.client({ authorization: `Bearer ${text}` }),
    ),
  ];
  for (const client of clients) {
    await expect(client.call('getMe')).rejects.toMatchObject(denied('unauthenticated'));
  }
});

test('only swarmd reaches the internal routes, and no response contains the key of the CA', async () => {
  const path = DOCKER_GATE_PATHS.settings;
  const headers = { ...(await server.bearer()), 'x-skep-from': 'swarmd' };
  expect((await server.request('GET', path, { headers })).status).toBe(404);
  const proxied = await sendRequest({ socketPath: server.config.socketPath, path }, {});
  expect(proxied.resume().statusCode).toBe(404);
  await root.call('patchDockerListener', { body: { isEnabled: false } });
  const views = [
    root.call('getCluster'),
    root.call('getDockerListener'),
    root.call('getCertificateSettings'),
  ];
  expect(JSON.stringify([await Promise.all(views), cluster.first.historyAfter(0)])).not.toContain(
    'PRIVATE KEY',
  );
  await expect(issue(root)).rejects.toMatchObject(denied('failed_precondition'));
});

test('a caller cannot exceed its role, or manage the certificates of others', async () => {
  const ada = logIn();
  const [own, other] = [await issue(ada), await issue(root, { name: 'traefik' })];
  await expect(issue(ada, { name: 'more', role: 'admin' })).rejects.toMatchObject(
    denied('permission_denied'),
  );
  await expect(issue(own.client, { name: 'more' })).rejects.toMatchObject(denied('permission_denied'));
  expect((await ada.call('listDockerCertificates')).items).toEqual([own.item]);
  expect((await ada.call('listTokens')).items.map(({ name }) => name)).toEqual(['cli on deployer']);
  const viewer = logIn('viewer');
  for (const [client, { item }] of [
    [ada, other],
    [viewer, own],
  ] as const) {
    const removal = client.call('removeDockerCertificate', { params: { certificate: item.id } });
    await expect(removal).rejects.toMatchObject(denied('not_found'));
  }
  await expect(issue(viewer, { replace: true })).rejects.toMatchObject(denied('name_conflict'));
});

test('a name is reused only on request, which revokes the previous certificate', async () => {
  const name = '#"a, b\\';
  const first = await issue(root, { name });
  await expect(issue(root, { name })).rejects.toMatchObject(denied('name_conflict'));
  const second = await issue(root, { name, replace: true });
  expect((await root.call('listDockerCertificates')).items).toEqual([second.item]);
  await expect(first.client.call('getMe')).rejects.toMatchObject(denied('unauthenticated'));
});

test.each(['', 'text', pemOf('secp256k1')])('rejects the unusable key %#', async (key) => {
  await expect(issue(root, { publicKeyPem: key })).rejects.toMatchObject({
    fields: [{ path: 'publicKeyPem' }],
  });
});

/** Returns the HTTP status of swarmd's request for a grant. */
async function authorize(headers: Readonly<Record<string, string>>, isRecheck: boolean): Promise<unknown> {
  const { socketPath } = server.config;
  const path = DOCKER_GATE_PATHS.authorize;
  const sent = request({
    socketPath,
    path,
    method: 'POST',
    headers: { ...headers, 'content-type': 'application/json' },
  });
  sent.end(JSON.stringify({ access: 'signed-in', audit: 'none', request: '', isRecheck }));
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  return response.resume().statusCode;
}

test('a manager applies a pending revocation before it admits a request', async () => {
  const { headers, item } = await issue(root);
  expect(await authorize(headers, false)).toBe(201);
  vi.spyOn(cluster.first, 'catchUp').mockImplementationOnce(async () => {
    await root.call('removeDockerCertificate', { params: { certificate: item.id } });
  });
  expect(await authorize(headers, false)).toBe(401);
});

test('open connections survive an election, but not a partition', async () => {
  const { headers } = await issue(root);
  cluster.elect(undefined);
  expect(await authorize(headers, true)).toBe(201);
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 16_000);
  onTestFinished(() => now.mockRestore());
  expect([await authorize(headers, true), await authorize(headers, false)]).toEqual([503, 503]);
  cluster.elect(cluster.first);
  expect(await authorize(headers, false)).toBe(201);
});
