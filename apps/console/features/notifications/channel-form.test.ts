import { expect, test } from 'vitest';

import type { NotificationChannelView } from '@skep/contract';

import { bodyOf, formOf, firstMissingField, withSecurity } from './channel-form.ts';

const mail: NotificationChannelView = {
  name: 'mail',
  destination: {
    type: 'email',
    host: 'mail.example.com',
    port: 2525,
    security: 'starttls',
    username: 'skep',
    from: 'skep@example.com',
    to: ['a@example.com', 'b@example.com'],
    caPem: 'PEM',
  },
  minSeverity: 'error',
  language: 'fr',
  kinds: ['node'],
  stacks: ['shop'],
  setAtMs: 1,
  waiting: 0,
};

test('round-trips a channel without its secrets', () => {
  const { name: _name, setAtMs: _setAtMs, waiting: _waiting, ...body } = mail;
  expect(bodyOf(formOf(mail, 'en'), mail)).toEqual(body);
});

test('requires a URL only for a new webhook', () => {
  const form = { ...formOf(undefined, 'en'), name: 'team' };
  expect(firstMissingField({ ...form, name: ' ' }, undefined)).toBe('nameMissing');
  expect(firstMissingField(form, undefined)).toBe('urlMissing');
  const typed = { ...form, url: ' https://hooks.example.com/x ' };
  expect(firstMissingField(typed, undefined)).toBeUndefined();
  expect(bodyOf(typed, undefined).destination).toEqual({
    type: 'webhook',
    format: 'slack',
    url: 'https://hooks.example.com/x',
  });
  const webhook: NotificationChannelView = {
    ...mail,
    destination: { type: 'webhook', format: 'slack', host: 'hooks.example.com' },
  };
  expect(firstMissingField(formOf(webhook, 'en'), webhook)).toBeUndefined();
  expect(firstMissingField({ ...formOf(webhook, 'en'), form: 'email' }, webhook)).toBe('mailMissing');
});

test('the default port follows the security mode, and a custom port is kept', () => {
  const form = formOf(undefined, 'en');
  expect(withSecurity(form, 'tls').port).toBe('465');
  expect(withSecurity({ ...form, port: '2525' }, 'tls').port).toBe('2525');
});
