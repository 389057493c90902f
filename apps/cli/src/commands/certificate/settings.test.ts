import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from 'vitest';

import { settingsPatchOf, type SettingsFlags } from './settings.ts';

const dir = mkdtempSync(join(tmpdir(), 'skep-settings-'));
const PEM = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';

afterAll(() => rmSync(dir, { recursive: true }));

function file(name: string, content: string | Buffer): string {
  writeFileSync(join(dir, name), content);
  return join(dir, name);
}

test('converts flags to a patch, and reads secrets and UTF-16 from files', () => {
  expect(settingsPatchOf({})).toEqual({});
  const flags = {
    directoryCaFile: file('ca.pem', Buffer.from(`\uFEFF${PEM.replaceAll('\n', '\r\n')}`, 'utf16le')),
    dnsServer: 'ns.example.com',
    tsigKey: 'acme',
    tsigSecretFile: file('tsig', '\uFEFFc2VjcmV0\r\n'),
    skipCheck: false,
    dnsWait: '2m',
    reset: ['eab', 'resolver'],
  };
  expect(settingsPatchOf(flags)).toEqual({
    caPem: PEM,
    dnsProvider: {
      type: 'rfc2136',
      server: 'ns.example.com',
      keyName: 'acme',
      algorithm: 'hmac-sha256',
      secret: 'c2VjcmV0',
    },
    skipCheck: false,
    dnsWaitMs: 120_000,
    externalAccount: null,
    resolvers: null,
  });
});

test.each<[string, SettingsFlags]>([
  ['requires both', { eabKeyId: 'kid' }],
  ['RFC 2136 requires', { tsigKey: 'acme' }],
  ['choose one DNS provider', { dnsHook: 'route53', dnsServer: 'ns' }],
  ['is not a port', { checkPort: '0' }],
  ['unknown setting "all"', { reset: ['all'] }],
  ['also set by another flag', { email: 'ops@example.com', reset: ['email'] }],
  ['is not a PEM file', { directoryCaFile: file('ca.der', Buffer.from([0x30, 0x82])) }],
])('rejects flags: %s', (message, flags) => {
  expect(() => settingsPatchOf(flags)).toThrow(message);
});
