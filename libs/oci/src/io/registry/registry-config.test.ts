import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { expect, test } from 'vitest';
import { isInsecureRegistry, trustedCas } from './registry-config.ts';

test.each([
  ['localhost:5000', [], true],
  ['127.0.0.1:5000', [], true],
  ['[::1]:5000', [], true],
  ['10.88.0.250:5000', [], false],
  ['10.88.0.250:5000', ['10.88.0.0/24'], true],
  ['10.89.0.250:5000', ['10.88.0.0/24'], false],
  ['registry.lan:5000', ['registry.lan:5000'], true],
  ['registry.lan:5001', ['registry.lan:5000'], false],
  ['registry.lan:5001', ['registry.lan'], true],
  ['docker.io', ['10.0.0.0/8'], false],
])('checks whether %s is insecure with %j', (domain, insecure, expected) => {
  expect(isInsecureRegistry(domain, insecure)).toBe(expected);
});

test('trusts a private CA in addition to the public ones, for its registry only', () => {
  const config = { certificateAuthorities: { 'registry.lan:5000': 'PEM' } };
  const trusted = trustedCas('registry.lan:5000', config);
  expect(trusted).toContain('PEM');
  expect(trusted).toEqual(expect.arrayContaining(rootCertificates.slice(0, 5)));
  expect(trustedCas('registry.lan:5001', config)).toBeUndefined();
  expect(trustedCas('constructor', config)).toBeUndefined();
});

test('rereads CA certificates from a certs.d directory on each call', () => {
  const directory = mkdtempSync(join(tmpdir(), 'skep-certs-'));
  try {
    const config = { certificateDirectory: directory };
    expect(trustedCas('registry.lan:5000', config)).toBeUndefined();
    mkdirSync(join(directory, 'registry.lan:5000'));
    writeFileSync(join(directory, 'registry.lan:5000/ca.crt'), 'CA');
    writeFileSync(join(directory, 'registry.lan:5000/client.key'), 'KEY');
    expect(trustedCas('registry.lan:5000', config)?.filter((text) => !text.startsWith('-----'))).toEqual([
      'CA',
    ]);
    expect(trustedCas('registry.lan', config)).toBeUndefined();
  } finally {
    rmSync(directory, { recursive: true });
  }
});
