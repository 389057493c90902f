import { execFileSync } from 'node:child_process';
import { X509Certificate, generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';

import { until } from '@skep/kernel/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { ENDPOINTS, STREAM_TOPICS, type CertificateView, type Client, type Endpoint } from '@skep/contract';
import { certificateConfigOf } from '@skep/orchestrator';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const dir = mkdtempSync(join(tmpdir(), 'skep-certificates-'));
const EC = '-newkey ec -pkeyopt ec_paramgen_curve:P-256';

/** Creates a certificate and its key with OpenSSL. */
function make(name: string, options: string): { chainPem: string; keyPem: string } {
  const args = `req -x509 -nodes -days 60 -subj /CN=${name} -keyout ${name}.key -out ${name}.pem ${options}`;
  execFileSync('openssl', args.split(' '), { cwd: dir, stdio: 'pipe' });
  const read = (suffix: string): string => readFileSync(join(dir, `${name}.${suffix}`), 'utf8');
  return { chainPem: read('pem'), keyPem: read('key') };
}

const SIGNED = '-CA ca.pem -CAkey ca.key -addext subjectAltName=DNS:*.shop.internal,DNS:Shop.Internal';
const ca = make('ca', EC);
const leaf = make('leaf', `${EC} ${SIGNED}`);
const chainPem = leaf.chainPem + ca.chainPem;

let cluster: FakeCluster;
let server: TestApiServer;
let client: Client;

beforeAll(async () => {
  cluster = new FakeCluster();
  server = await TestApiServer.start(cluster.first);
  client = server.local();
});

afterAll(async () => {
  await server.stop();
  rmSync(dir, { recursive: true });
});

async function deploy(name: string, domain: string): Promise<void> {
  const labels = { 'skep.domain': domain };
  const mode = { type: 'replicated', replicas: 0 } as const;
  await client.call('createService', {
    body: { name, labels, mode, task: { container: { image: 'web:1' } } },
  });
}

const get = (certificate: string) => client.call('getCertificate', { params: { certificate } });
const list = async (): Promise<CertificateView[]> => (await client.call('listCertificates', {})).items;
const reaches = (name: string, state: string): Promise<void> =>
  until(async () => (await list()).some((each) => each.name === name && each.state === state));

describe('the internal CA', () => {
  test('does not exist before the first private domain', async () => {
    expect(await list()).toEqual([]);
    await expect(client.call('getCertificateAuthority', {})).rejects.toThrow('first private domain');
  });

  test('issues a certificate that its root verifies', async () => {
    await deploy('web', 'app.localhost');
    await reaches('app.localhost', 'valid');
    const view = await get('app.localhost');
    expect(view).toMatchObject({ source: 'internal', hosts: ['app.localhost'], usedBy: ['app.localhost'] });
    const root = new X509Certificate((await client.call('getCertificateAuthority', {})).certificatePem);
    const issued = new X509Certificate(view.chainPem!);
    expect([issued.checkIssued(root), issued.verify(root.publicKey)]).toEqual([true, true]);
    expect(issued.checkHost('app.localhost')).toBe('app.localhost');
  });

  test('renews on request, and keeps a certificate that is in use', async () => {
    const params = { certificate: 'app.localhost' };
    const before = await get('app.localhost');
    await client.call('renewCertificate', { params });
    await until(async () => (await get('app.localhost')).chainPem !== before.chainPem);
    await expect(client.call('removeCertificate', { params })).rejects.toThrow('is in use');
  });
});

describe('an upload', () => {
  const upload = (pem: Partial<typeof leaf>) =>
    client.call('uploadCertificate', { body: { name: 'shop', chainPem, keyPem: leaf.keyPem, ...pem } });
  const stored = () => cluster.first.view((tx) => tx.list('certificate').find(({ name }) => name === 'shop'));
  const encrypted = (type: 'pkcs8' | 'sec1'): string =>
    generateKeyPairSync('ec', { namedCurve: 'P-256' })
      .privateKey.export({ format: 'pem', type, cipher: 'aes-128-cbc', passphrase: 'secret' })
      .toString();

  test.each<[string, () => Partial<typeof leaf>]>([
    ['no PEM certificate found', () => ({ chainPem: leaf.keyPem })],
    ['has no END line', () => ({ chainPem: chainPem.slice(0, -40) })],
    ['certificate 1 is damaged', () => ({ chainPem: chainPem.replace('\nMII', '\nAAA') })],
    ['no PEM private key found', () => ({ keyPem: chainPem })],
    ['the key is encrypted', () => ({ keyPem: encrypted('pkcs8') })],
    ['the key is encrypted', () => ({ keyPem: encrypted('sec1') })],
    ['the key does not match', () => ({ keyPem: make('other', EC).keyPem })],
    ['the key belongs to certificate 2', () => ({ chainPem: ca.chainPem + leaf.chainPem })],
    ['was not issued by the next one', () => ({ chainPem: leaf.chainPem + make('other', EC).chainPem })],
    ['1024-bit RSA keys are not supported', () => make('weak', `-newkey rsa:1024 ${SIGNED}`)],
    [
      'OpenSSL rejects the chain',
      () => {
        const issuer = make('weak', '-newkey rsa:1024');
        const issued = make('issued', `${EC} ${SIGNED.replaceAll('ca.', 'weak.')}`);
        return { ...issued, chainPem: issued.chainPem + issuer.chainPem };
      },
    ],
    ['has a weak signature', () => make('md5', `${EC} -md5 ${SIGNED.replaceAll('ca.', 'weak.')}`)],
    ['has a weak signature', () => make('sha1', `${EC} -sha1 ${SIGNED}`)],
    ['lacks a DNS name', () => ca],
    ['lacks the key usage', () => make('client', `${EC} ${SIGNED} -addext extendedKeyUsage=clientAuth`)],
  ])('is rejected: %s', async (message, pem) => {
    await expect(upload(pem())).rejects.toThrow(message);
    expect(stored()).toBeUndefined();
  });

  test.each<[string, (pem: string) => string]>([
    ['BOM and CRLF', (pem) => `\uFEFF${pem.replaceAll('\n', '\r\n')}`],
    ['UTF-16', (pem) => Buffer.from(`\uFEFF${pem}`, 'utf16le').toString()],
    ['other text', (pem) => `Bag Attributes\n\nshow info\n${pem.replaceAll('\n', '\n\n  ')}`],
  ])('is stored without %s', async (_, encode) => {
    const combined = encode(leaf.keyPem + chainPem);
    await upload({ chainPem: combined, keyPem: combined });
    expect(stored()?.bundle).toMatchObject({ chainPem, keyPem: leaf.keyPem });
  });

  test('warns of a missing intermediate and of an unused certificate', async () => {
    const { warnings } = await upload(leaf);
    expect(warnings).toEqual([
      expect.stringContaining('no intermediate'),
      expect.stringContaining('No domain'),
    ]);
  });

  test('replaces the automatic certificate until it is removed', async () => {
    await deploy('shop', 'www.shop.internal, other.internal');
    await reaches('other.internal', 'valid');
    expect((await list()).map(({ name }) => name)).not.toContain('www.shop.internal');
    expect(await get('shop')).toMatchObject({
      hosts: ['*.shop.internal', 'shop.internal'],
      usedBy: ['www.shop.internal'],
      issuer: 'ca',
    });
    const params = { certificate: 'shop' };
    await expect(client.call('renewCertificate', { params })).rejects.toThrow('upload a new one');
    await client.call('removeCertificate', { params });
    await reaches('www.shop.internal', 'valid');
  });
});

test("the HTTPS port serves the certificate of the console's domain only for that name", async () => {
  const own = new FakeCluster();
  const node = make('node', EC);
  own.first.serverCertificate = () => ({ certificatePem: node.chainPem, keyPem: node.keyPem, caPem: '' });
  const https = await TestApiServer.start(own.first, { config: { isApiPlain: false } });
  const issuerFor = async (servername: string): Promise<string | undefined> => {
    const socket = connect({
      host: '127.0.0.1',
      port: https.edge.port,
      servername,
      rejectUnauthorized: false,
    });
    await once(socket, 'secureConnect');
    const issuer = socket.getPeerX509Certificate()?.issuer;
    socket.destroy();
    return issuer;
  };
  try {
    const proxy = { httpPort: 80, httpsPort: 443, trustedProxies: [], consoleDomain: 'skep.shop.internal' };
    own.commit((tx) => tx.patch('cluster', own.clusterId, { proxy }));
    await until(async () => (await issuerFor('skep.shop.internal'))?.includes('Skep Internal CA') === true);
    await https.local().call('uploadCertificate', { body: { name: 'shop', chainPem, keyPem: leaf.keyPem } });
    expect(await issuerFor('SKEP.shop.internal')).toBe('CN=ca');
    expect(await issuerFor('www.shop.internal')).toBe('CN=node');
  } finally {
    await https.stop();
  }
});

test('a failure appears in the metrics and as one event', async () => {
  await deploy('public', 'app.example.com');
  await reaches('app.example.com', 'failed');
  await client.call('renewCertificate', { params: { certificate: 'app.example.com' } });
  await until(async () => (await get('app.example.com')).nextAttemptAtMs !== undefined);
  const { text } = await server.request('GET', '/metrics', { headers: await server.bearer('viewer') });
  expect(text).toContain(
    'skep_certificate_state{certificate="app.example.com",source="acme",state="failed",reason="reserved"} 1',
  );
  const expiry = (await get('app.localhost')).notAfterMs! / 1000;
  expect(text).toContain(
    `_expiry_timestamp_seconds{certificate="app.localhost",source="internal"} ${expiry}`,
  );
  const history = JSON.stringify(cluster.first.historyAfter(0));
  expect(history.match(/Failed to obtain a certificate for app.example.com/g)).toHaveLength(1);
});

describe('the settings', () => {
  const update = (body: object) => client.call('updateCertificateSettings', { body });
  const api = (name: string, secret: Record<string, string>, testDomain = 'example.com') =>
    ({ dnsProvider: { type: 'api', name: name as 'cloudflare', testDomain, secret } }) as const;
  const rfc2136 = { type: 'rfc2136', server: '127.0.0.1:53', keyName: 'acme', algorithm: 'hmac-sha256' };

  test.each([
    ['https:// URL', { directoryUrl: 'http://ca.internal/directory' }],
    ['IP or IP:PORT', { resolvers: ['dns.internal'] }],
    ['no PEM certificate', { caPem: 'text' }],
    ['requires a DNS provider', { dnsForAllHosts: true }],
    ['skep-dns-NAME', { dnsProvider: { type: 'hook', name: '../sh' } }],
    ['dnsProvider.name', api('localzone', {})],
    ['must contain only token', api('cloudflare', { token: 'a', PYTHONPATH: 'b' })],
    ['without spaces or line breaks', api('cloudflare', { token: 'a\nb' })],
    ['JSON key file', api('google', { 'service-account-key': 'file::key.json' })],
    ['must be a domain', api('cloudflare', { token: 'a' }, '--config-dir=a.b')],
    ['must be base64', { dnsProvider: { ...rfc2136, secret: 'AAAA\nsend' } }],
  ])('reject an invalid value: %s', async (message, body) => {
    await expect(update(body)).rejects.toThrow(message);
  });

  test('change only the given fields, and null restores a default', async () => {
    await update({ email: 'ops@example.com', checkPort: 8080, resolvers: ['[::1]:5353'] });
    const { item } = await update({ checkPort: null, resolvers: null });
    expect(item).toMatchObject({ email: 'ops@example.com', checkPort: 80, resolvers: [] });
  });

  test('and the private keys appear in no response, stream, log line or history record', async () => {
    await update({
      caPem: ca.keyPem + ca.chainPem,
      externalAccount: { keyId: 'kid-1', hmacKey: 'PLANTEDhmac' },
      dnsProvider: { ...rfc2136, secret: 'PLANTEDtsig=' },
    });
    await client.call('uploadCertificate', { body: { name: 'shop', chainPem, keyPem: leaf.keyPem } });
    const headers = await server.bearer('admin');
    const outputs: string[] = [];
    for (const [operation, { method, path }] of Object.entries<Endpoint>(ENDPOINTS)) {
      if (method === 'GET' && operation !== 'getLogs') {
        outputs.push(
          (await server.request('GET', `/api/v1${path.replace(/:\w+/g, 'shop')}`, { headers })).text,
        );
      }
    }
    const socket = await server.socket('/stream', headers, 'console.v1').open();
    socket.send({ t: 'hello', v: 1, build: 'b', locale: 'en', topics: STREAM_TOPICS });
    await until(() => JSON.stringify(socket.frames).includes('app.example.com'));
    await client.call('renewCertificate', { params: { certificate: 'app.localhost' } });
    await deploy('last', 'last.internal');
    await until(() => JSON.stringify(socket.frames).includes('last.internal'));
    socket.ws.close();

    const all = JSON.stringify([outputs, socket.frames, server.logLines, cluster.first.historyAfter(0)]);
    const { account, internalCa } = cluster.first.view(certificateConfigOf);
    const keys = cluster.first
      .view((tx) => tx.list('certificate').flatMap(({ bundle }) => bundle ?? []))
      .map(({ keyPem }) => keyPem);
    const keyLines = [account!.keyPem, internalCa!.keyPem, ...keys].map((pem) => pem.split('\n')[2]!);
    expect(
      ['kid-1', 'certificate.upload', 'certificate.issued'].filter((text) => !all.includes(text)),
    ).toEqual([]);
    expect(['PLANTED', 'PRIVATE KEY-', ...keyLines].filter((secret) => all.includes(secret))).toEqual([]);
  });
});
