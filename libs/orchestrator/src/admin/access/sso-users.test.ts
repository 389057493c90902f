import { expect, test } from 'vitest';

import type { User } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { ssoAccessError } from './sso-users.ts';

const issuer = 'https://id.test';
const VERIFIED_AT_MS = 1_800_000_000_000;
const tx = {
  cluster: () => ({ sso: { issuer, checkIntervalMs: 10_000, gracePeriodMs: 60_000 } }),
} as unknown as ReadTx;
const sso = { issuer, subject: 's', verifiedAtMs: VERIFIED_AT_MS };
const user = { name: 'ada', sso: { ...sso, encryptedRefreshToken: 't' } } as User;

test('access ends with the grace period, and not on a manager whose clock is behind', () => {
  expect(ssoAccessError(tx, user, 0)).toBeUndefined();
  expect(ssoAccessError(tx, user, VERIFIED_AT_MS + 59_999)).toBeUndefined();
  expect(ssoAccessError(tx, user, VERIFIED_AT_MS + 60_000)).toContain('has not confirmed');
});

test('without a refresh token, access ends with the check interval', () => {
  expect(ssoAccessError(tx, { ...user, sso }, VERIFIED_AT_MS + 9999)).toBeUndefined();
  expect(ssoAccessError(tx, { ...user, sso }, VERIFIED_AT_MS + 10_000)).toContain('issued no refresh token');
});
