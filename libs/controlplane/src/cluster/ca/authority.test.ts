import 'reflect-metadata';

import { createHash, generateKeyPairSync, randomBytes, webcrypto, X509Certificate } from 'node:crypto';

import { Pkcs10CertificateRequestGenerator } from '@peculiar/x509';
import { isOnlyOutsideValidity, newJoinToken } from '@skep/wire';
import { describe, expect, test } from 'vitest';

import {
  createRootCa,
  issueNodeCertificate,
  mayRenewExpired,
  readIdentity,
  roleOfToken,
  type RootCa,
} from './authority.ts';

const NOW = Date.UTC(2030, 0, 1);
const DAY = 86_400_000;

async function newRequest(): Promise<string> {
  const keys = await webcrypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, true, [
    'sign',
    'verify',
  ]);
  const csr = await Pkcs10CertificateRequestGenerator.create({
    name: 'CN=forged, OU=swarm-manager',
    keys,
    signingAlgorithm: { name: 'ECDSA', hash: 'SHA-256' },
  });
  return csr.toString('pem');
}

const request = {
  nodeId: 'a'.repeat(25),
  clusterId: 'c'.repeat(25),
  nowMs: NOW,
  validMs: 90 * DAY,
  hosts: ['10.0.0.1', 'host1'],
};

describe('issueNodeCertificate', () => {
  test('signs a certificate that the root verifies, with role, node and cluster in the subject', async () => {
    const root = await createRootCa(NOW);
    const issued = await issueNodeCertificate(root, {
      ...request,
      csrPem: await newRequest(),
      role: 'manager',
    });
    const certificate = new X509Certificate(issued.certificatePem);
    const ca = new X509Certificate(root.certificatePem);
    expect(certificate.checkIssued(ca)).toBe(true);
    expect(certificate.verify(ca.publicKey)).toBe(true);
    expect(certificate.ca).toBe(false);
    expect(ca.ca).toBe(true);
    expect(readIdentity(issued.certificatePem)).toEqual({
      nodeId: request.nodeId,
      role: 'manager',
      clusterId: request.clusterId,
      expiresAtMs: issued.expiresAtMs,
    });
    expect(certificate.checkIP('10.0.0.1')).toBe('10.0.0.1');
    expect(certificate.checkHost('host1')).toBe('host1');
    expect(issued.expiresAtMs).toBeLessThanOrEqual(NOW + 90 * DAY);
    expect(issued.expiresAtMs).toBeGreaterThan(NOW + 85 * DAY);
    expect(issued.fingerprint).toBe(`sha256:${createHash('sha256').update(certificate.raw).digest('hex')}`);
  });

  test('uses only the key of the CSR, so a worker cannot request the manager OU or SANs', async () => {
    const root = await createRootCa(NOW);
    const issued = await issueNodeCertificate(root, {
      ...request,
      csrPem: await newRequest(),
      role: 'worker',
    });
    const certificate = new X509Certificate(issued.certificatePem);
    expect(readIdentity(issued.certificatePem).role).toBe('worker');
    expect(certificate.checkIP('10.0.0.1')).toBeUndefined();
    expect(certificate.checkHost('host1')).toBeUndefined();
    expect(certificate.keyUsage).toEqual(['1.3.6.1.5.5.7.3.2']);
  });

  test('rejects a malformed CSR', async () => {
    const root = await createRootCa(NOW);
    const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const csrPem = publicKey.export({ type: 'spki', format: 'pem' }).toString();
    await expect(issueNodeCertificate(root, { ...request, csrPem, role: 'worker' })).rejects.toMatchObject({
      code: 'invalid_argument',
    });
  });
});

describe('an expired certificate', () => {
  const atMs = NOW + 100 * DAY;
  const newest = { issuedAtMs: atMs, expiresAtMs: atMs + 90 * DAY, fingerprint: 'sha256:00' };

  test.each([
    ['is renewable while it is the newest', NOW, { state: 'ready', sinceMs: NOW }, true],
    [
      'is not renewable while the node is ready with a newer one',
      atMs,
      { state: 'ready', sinceMs: NOW },
      false,
    ],
    [
      'is not renewable after the node was ready with a newer one',
      atMs,
      { state: 'down', sinceMs: atMs + DAY },
      false,
    ],
    [
      'is renewable if the newer one never reached the node',
      atMs,
      { state: 'down', sinceMs: NOW + DAY },
      true,
    ],
    [
      'is renewable if the node went down during the renewal',
      atMs,
      { state: 'down', sinceMs: atMs + 9_000 },
      true,
    ],
  ] as const)('%s', async (_what, issuedAtMs, status, isRenewable) => {
    const root = await createRootCa(NOW);
    const csrPem = await newRequest();
    const { certificatePem } = await issueNodeCertificate(root, { ...request, csrPem, role: 'worker' });
    expect(
      mayRenewExpired(
        { certificate: { ...newest, issuedAtMs }, status: { addr: '', ...status } },
        certificatePem,
        NOW + 200 * DAY,
      ),
    ).toBe(isRenewable);
  });
});

describe('after a wrong clock', () => {
  const AHEAD = NOW + 80 * DAY;
  const issue = async (root: RootCa, nowMs: number) =>
    issueNodeCertificate(root, { ...request, nowMs, csrPem: await newRequest(), role: 'worker' });

  test.each([0, AHEAD])('a root that was created at %d is valid', async (nowMs) => {
    const { validFromDate, validToDate } = new X509Certificate((await createRootCa(nowMs)).certificatePem);
    expect(validFromDate.getTime()).toBeLessThan(NOW);
    expect(validToDate.getTime()).toBeGreaterThan(NOW + 3650 * DAY);
  });

  test('a certificate from the future identifies its node only under a trusted root that is valid', async () => {
    const [root, other] = [await createRootCa(NOW), await createRootCa(NOW)];
    const leaf = new X509Certificate((await issue(root, AHEAD)).certificatePem);
    const identifies = ({ certificatePem }: RootCa, nowMs: number): boolean =>
      isOnlyOutsideValidity(leaf, [new X509Certificate(certificatePem)], nowMs);
    expect([identifies(root, NOW), identifies(other, NOW), identifies(root, 0)]).toEqual([
      true,
      false,
      false,
    ]);
  });

  test.each([
    ['the stored certificate is renewable', AHEAD, AHEAD, 'down', true],
    ['a superseded one is not, although its date is later', AHEAD, NOW - DAY, 'ready', false],
    ['a superseded one is not after the node went down', AHEAD, NOW - DAY, 'down', false],
    ['a renewal whose response was lost can be repeated', AHEAD, NOW - 5000, 'ready', true],
    ['an expired one is superseded by one from the future', NOW - 100 * DAY, AHEAD, 'down', false],
  ] as const)('%s', async (_title, presentedMs, storedMs, state, isRenewable) => {
    const root = await createRootCa(NOW);
    const presented = await issue(root, presentedMs);
    const certificate = storedMs === presentedMs ? presented : await issue(root, storedMs);
    const node = { certificate, status: { addr: '', state, sinceMs: NOW } };
    expect(mayRenewExpired(node, presented.certificatePem, NOW)).toBe(isRenewable);
  });
});

describe('join tokens', () => {
  const bytes = (count: number): Uint8Array => randomBytes(count);

  test('map a valid token to its role, and reject any other', async () => {
    const root = await createRootCa(NOW);
    const tokens = {
      worker: newJoinToken(root.certificatePem, bytes),
      manager: newJoinToken(root.certificatePem, bytes),
    };
    expect(roleOfToken(tokens.worker, tokens)).toBe('worker');
    expect(roleOfToken(` ${tokens.manager}\n`, tokens)).toBe('manager');
    expect(() => roleOfToken(newJoinToken(root.certificatePem, bytes), tokens)).toThrow('valid join token');
    expect(() => roleOfToken('', tokens)).toThrow('valid join token');
  });
});
