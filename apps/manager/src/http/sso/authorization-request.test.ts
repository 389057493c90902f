import { expect, test } from 'vitest';

import { GOOGLE_ISSUER } from '@skep/model';

import { providerParameters, scopesOf } from './authorization-request.ts';

const OPTIONS = {
  issuer: 'https://id.test',
  scopes: [],
  promptsForConsent: false,
  allowedDomains: ['example.com'],
};

test('optional scopes are requested only if the provider lists them', () => {
  expect(scopesOf(OPTIONS)).toEqual(['openid', 'profile', 'email']);
  expect(scopesOf(OPTIONS, ['phone', 'offline_access'])).toEqual([
    'openid',
    'profile',
    'email',
    'offline_access',
  ]);
  expect(scopesOf({ ...OPTIONS, scopes: ['openid'] }, ['groups'])).toEqual(['openid']);
});

test('only Google gets its own parameters for a refresh token', () => {
  expect(providerParameters(OPTIONS)).toEqual({});
  expect(providerParameters({ ...OPTIONS, issuer: GOOGLE_ISSUER })).toEqual({
    access_type: 'offline',
    prompt: 'consent',
    hd: 'example.com',
  });
});
