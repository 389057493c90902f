import { expect, test } from 'vitest';

import type { SsoView } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import { fakeManager } from '../testing/fake-manager.ts';

const item: SsoView = {
  issuer: 'https://id.test',
  clientId: 'skep',
  displayName: 'SSO',
  consoleUrls: [],
  scopes: [],
  promptsForConsent: false,
  usernameClaim: 'preferred_username',
  groupsClaims: ['groups'],
  allowedGroups: [],
  allowedDomains: [],
  roleMappings: [],
  checkIntervalMs: 300_000,
  gracePeriodMs: 28_800_000,
  hasClientSecret: true,
  redirectUris: ['https://skep.test/login/sso'],
};

test('sso set sends only the given settings, and reports a failed test', async () => {
  const { swarm, writes } = await fakeManager({
    'PATCH /sso': { rev: 1, item },
    'POST /sso/test': () => new SwarmError('failed_precondition', 'the secret is wrong'),
  });
  const result = await swarm(
    'sso set --role-mapping cn=ops,dc=x=admin --no-allowed-group --check-interval 1m',
  );
  expect(JSON.parse(writes[0]!.replace('PATCH /sso ', ''))).toEqual({
    allowedGroups: [],
    roleMappings: [{ group: 'cn=ops,dc=x', role: 'admin' }],
    checkIntervalMs: 60_000,
  });
  expect(result.stdout).toContain('https://skep.test/login/sso');
  expect(result.stderr).toContain('saved, but their test failed: the secret is wrong');
  expect((await swarm('sso set --role-mapping ops=root')).stderr).toContain('must be GROUP=ROLE');
});

test('sso set accepts an issuer with a path', async () => {
  const { swarm, writes } = await fakeManager({ 'PATCH /sso': { rev: 1, item } });
  await swarm('sso set --issuer https://id.test/realms/staff');
  expect(writes[0]).toContain('https://id.test/realms/staff');
});

test('sso status is not healthy before the first check', async () => {
  const { swarm } = await fakeManager({ 'GET /sso': { item } });
  expect((await swarm('sso status')).stdout).toMatch(/^Status: +pending\n/);
});
