import { expect, test } from 'vitest';

import { GOOGLE_ISSUER } from '@skep/model';

import { identityOf } from './claims.ts';

const OPTIONS = { issuer: 'https://id.test', usernameClaim: 'preferred_username', groupsClaims: ['groups'] };
const identity = (claims: object, options: Partial<typeof OPTIONS> = {}) =>
  identityOf({ sub: 's', ...claims }, { ...OPTIONS, ...options });

test('groups are the union of lists, single values and nested claims', () => {
  const claims = { groups: ['/b', 7, '', '/b'], realm_access: { roles: ['a'] }, 'https://x.test/team': 'c' };
  const groupsClaims = ['groups', 'realm_access.roles', 'https://x.test/team', 'constructor'];
  expect(identity(claims, { groupsClaims }).groups).toEqual(['/b', 'a', 'c']);
});

test('an email address gives a domain or a group only if it is verified', () => {
  const options = { groupsClaims: ['email'] };
  const email = 'ada@example.com';
  expect(identity({ email }, options)).toEqual({
    issuer: OPTIONS.issuer,
    subject: 's',
    username: email,
    email,
    groups: [],
  });
  expect(identity({ email, email_verified: true }, options)).toMatchObject({
    domain: 'example.com',
    groups: [email],
  });
});

test('only hd gives a domain at Google', () => {
  const claims = { email: 'ada@example.com', email_verified: true };
  expect(identity(claims, { issuer: GOOGLE_ISSUER }).domain).toBeUndefined();
  expect(identity({ ...claims, hd: 'example.org' }, { issuer: GOOGLE_ISSUER }).domain).toBe('example.org');
});

test.each([
  ['a reference to the groups', { _claim_names: { groups: 'src1' } }],
  ['hasgroups', { hasgroups: true }],
  ['501 groups', { groups: Array.from({ length: 501 }, (_, index) => String(index)) }],
])('%s is an error, unless other claims supply the groups', (_title, claims) => {
  expect(identity(claims).groupsError).toMatch(/configure/);
  expect(identity(claims, { groupsClaims: ['roles'] }).groupsError).toBeUndefined();
});
