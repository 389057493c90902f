import { expect, test } from 'vitest';

import { bodyOf, commandOf, formOf, invalidFields } from './vault-form.ts';

const stored = {
  address: 'https://vault.example.com',
  namespace: 'team',
  appRole: { roleId: 'shop', mount: 'apps' },
  intervalMs: 30_000,
};
const form = formOf(stored);

test('an untouched form sends the stored settings without a credential', () => {
  expect(invalidFields(form, stored)).toEqual([]);
  expect(bodyOf(form)).toEqual(stored);
});

test('another address or method needs a credential', () => {
  expect(invalidFields({ ...form, address: 'https://other.example.com' }, stored)).toEqual(['credential']);
  expect(invalidFields({ ...form, method: 'token' }, stored)).toEqual(['credential']);
});

test('reports each invalid field', () => {
  const typed = { ...form, address: 'vault', roleId: ' ', interval: '1s' };
  expect(invalidFields(typed, null)).toEqual(['address', 'roleId', 'credential', 'interval']);
});

test('the command never contains the credential', () => {
  expect(commandOf({ ...form, method: 'token', credential: 'hvs.secret' })).toBe(
    'swarm vault set --namespace team --interval 30s https://vault.example.com',
  );
});
