import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import {
  createCsr,
  createRootCa,
  issueNodeCertificate,
  type NodeCertificateRequest,
  type RootCa,
} from '../ca/authority.ts';
import { consoleProxyKeyOf, historyKeyOf } from '../ca/derived-keys.ts';
import { createKey } from '../ca/keys.ts';
import { decryptCredentials, encryptCredentials } from '../credentials/channel-credentials.ts';
import { prepareRoot, type RootRequest } from './prepare-root.ts';
import { caRotationEnv } from './rotation-env.ts';

const P256 = 'ec -pkeyopt ec_paramgen_curve:P-256';
const current = await createRootCa(Date.now());
const cluster = { id: 'cluster1', ca: { ...current, fingerprint: '' } };

/** Creates a self-signed certificate as a user would. Both fields have the certificate and the key. */
function openssl(key: string, options = ''): { certificatePem: string; keyPem: string } {
  const args = `req -x509 -nodes -keyout - -subj /O=Example/CN=Root -days 800 -newkey ${key} ${options}`;
  const pem = execFileSync('openssl', args.trim().split(' '), { encoding: 'utf8', stdio: 'pipe' });
  return { certificatePem: pem, keyPem: pem };
}

async function identityFrom(root: RootCa, changes: Partial<NodeCertificateRequest> = {}) {
  const keyPem = createKey();
  const { certificatePem } = await issueNodeCertificate(root, {
    csrPem: await createCsr(keyPem),
    nodeId: 'trial',
    role: 'manager',
    clusterId: cluster.id,
    nowMs: Date.now(),
    validMs: 3_600_000,
    hosts: ['127.0.0.1'],
    ...changes,
  });
  return { certificatePem, keyPem, caPem: root.certificatePem };
}

const clientTls = await identityFrom(current);
const prepare = (request: RootRequest) => prepareRoot(request, { cluster, nowMs: Date.now(), clientTls });

describe('a root of the user', () => {
  test.each([P256, 'ec -pkeyopt ec_paramgen_curve:P-384', 'rsa:2048'])(
    'may have a key of type %s',
    async (key) => {
      const files = openssl(key);
      const windows = `\uFEFF${files.certificatePem.replaceAll('\n', '\r\n')}`;
      const root = await prepare({ certificatePem: windows, keyPem: windows });
      expect(files.certificatePem).toContain(root.certificatePem);
      expect(root.certificatePem).not.toContain('PRIVATE KEY');
    },
  );

  test.each<[string, () => RootRequest]>([
    ['is not a CA', () => openssl(P256, '-addext basicConstraints=critical,CA:FALSE')],
    ['at least another year', () => openssl(P256, '-days 30')],
    ['ed25519 keys are not supported', () => openssl('ed25519')],
    ['1024-bit RSA keys are not supported', () => openssl('rsa:1024')],
    ['same subject', () => openssl(P256, '-subj /CN=SWARM-ca')],
    ['TLS rejects them', () => openssl(P256, '-addext nameConstraints=permitted;DNS:example.test')],
    ['TLS rejects them', () => openssl(P256, '-addext extendedKeyUsage=serverAuth')],
    ['the key does not match', () => ({ ...openssl(P256), keyPem: createKey() })],
    ['several certificates', () => ({ ...current, certificatePem: current.certificatePem.repeat(2) })],
    ['requires its key', () => ({ certificatePem: current.certificatePem })],
    ['requires its root certificate', () => ({ keyPem: current.keyPem })],
    ['needs an HTTPS URL', () => ({ ...current, externalUrls: ['http://127.0.0.1:1/sign'] })],
  ])('is rejected with "%s"', async (message, request) => {
    await expect(prepare(request())).rejects.toThrow(message);
  });
});

describe('an external CA', () => {
  let root: RootCa;
  let server: Server;
  let sign: (csrPem: string) => Promise<{ certificatePem: string }>;
  const prepareExternal = ({ certificatePem } = root) => {
    const url = `https://127.0.0.1:${String((server.address() as AddressInfo).port)}/api/v1/cfssl/sign`;
    return prepare({ certificatePem, externalUrls: [url] });
  };

  beforeAll(async () => {
    root = await createRootCa(Date.now(), 'external');
    const { certificatePem: cert, keyPem: key } = await identityFrom(root);
    // The server requires the manager's certificate.
    server = createServer(
      { cert, key, ca: current.certificatePem, requestCert: true },
      (request, response) => {
        void json(request)
          .then((body) => sign((body as { certificate_request: string }).certificate_request))
          .then(
            ({ certificatePem }) => response.end(JSON.stringify({ result: { certificate: certificatePem } })),
            () => response.writeHead(400).end('{"result":null,"errors":[{"message":"invalid policy"}]}'),
          );
      },
    );
    await once(server.listen(0, '127.0.0.1'), 'listening');
  });

  afterAll(() => {
    server.close();
  });

  test('is accepted without a key', async () => {
    sign = (csrPem) => identityFrom(root, { csrPem });
    expect(await prepareExternal()).toMatchObject({ certificatePem: root.certificatePem, keyPem: '' });
  });

  test('must have a TLS certificate from its root', async () => {
    await expect(prepareExternal(openssl(P256))).rejects.toThrow(
      'TLS certificate was not issued by the root',
    );
  });

  test.each<[string, typeof sign]>([
    ['has another key', () => identityFrom(root)],
    ['has another CN, OU or O', (csrPem) => identityFrom(root, { csrPem, role: 'worker' })],
    ['was not signed by the root', (csrPem) => identityFrom(current, { csrPem })],
    ['is valid only from', (csrPem) => identityFrom(root, { csrPem, nowMs: Date.now() - 7_200_000 })],
    ['HTTP 400: invalid policy', () => Promise.reject(new Error('policy'))],
  ])('is rejected with "%s"', async (message, faulty) => {
    sign = faulty;
    await expect(prepareExternal()).rejects.toThrow(message);
  });
});

test('encrypted data stays readable after a change of the CA key, and the proxy key is replaced', () => {
  const env = caRotationEnv(String, (count) => Buffer.alloc(count, 'random'));
  const rotated = { ...cluster, ca: { ...cluster.ca, ...env.detachedKeys(cluster), keyPem: '' } };
  expect([...historyKeyOf(rotated)]).toEqual([...historyKeyOf(cluster)]);
  const encrypted = encryptCredentials(cluster, { password: 'secret' }, (count) => Buffer.alloc(count));
  expect(decryptCredentials(rotated, encrypted)).toEqual({ password: 'secret' });
  expect(consoleProxyKeyOf(rotated)).toBe(Buffer.alloc(32, 'random').toString('hex'));
});
