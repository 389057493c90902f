import { expect, test } from 'vitest';

import type { UserView } from '@skep/contract';

import { isLastAdministrator, userState, welcomeLink } from './users.ts';

const user = (name: string, overrides: Partial<UserView> = {}): UserView => ({
  id: name,
  version: 1,
  createdAtMs: 1,
  updatedAtMs: 1,
  name,
  role: 'admin',
  ...overrides,
});

test('the last administrator is the only enabled user with the admin role', () => {
  const ann = user('ann');
  const off = user('off', { disabled: true });
  const eve = user('eve', { role: 'viewer' });
  expect([ann, off, eve].map((each) => isLastAdministrator(each, [ann, off, eve]))).toEqual([
    true,
    false,
    false,
  ]);
  expect(isLastAdministrator(ann, [ann, user('bob')])).toBe(false);
});

test.each([
  [{}, 'user.enabled'],
  [{ linkExpiresAtMs: 9 }, 'user.invited'],
  [{ linkExpiresAtMs: 9, signedInAtMs: 3 }, 'user.enabled'],
  [{ linkExpiresAtMs: 9, disabled: true }, 'user.disabled'],
])('%j is %s', (overrides, label) => {
  expect(userState(user('ann', overrides)).label).toBe(label);
});

test("puts the link's token in the URL fragment, which is not sent to the server", () => {
  const link = new URL(welcomeLink('https://h1:8377', 'ada', 'SKEPPWD-a_b-c'));
  expect([link.pathname, link.search]).toEqual(['/welcome', '']);
  expect(Object.fromEntries(new URLSearchParams(link.hash.slice(1)))).toEqual({
    token: 'SKEPPWD-a_b-c',
    name: 'ada',
  });
});
