import 'reflect-metadata';

import { createPrivateKey, createPublicKey } from 'node:crypto';

import { Pkcs10CertificateRequest } from '@peculiar/x509';
import { expect, test } from 'vitest';

import { generateKeyAndCsr } from './certificate-request.ts';

test('creates a valid PKCS #10 request that is signed by a new P-256 key', async () => {
  const { keyPem, csrPem } = generateKeyAndCsr();
  const request = new Pkcs10CertificateRequest(csrPem);
  expect(await request.verify()).toBe(true);
  expect(request.subject).toBe('CN=swarm-node');
  const publicKey = createPublicKey(createPrivateKey(keyPem));
  expect(Buffer.from(request.publicKey.rawData)).toEqual(publicKey.export({ type: 'spki', format: 'der' }));
  expect(publicKey.asymmetricKeyDetails).toEqual({ namedCurve: 'prime256v1' });
  expect(generateKeyAndCsr().keyPem).not.toBe(keyPem);
});
