import { expect, test } from 'vitest';

import { toChannel } from './notification.ts';

const mail = { smtp: 'mail.example.com', from: 'skep@example.com', to: ['ops@example.com'] };

test('a webhook defaults to warnings and the language of the terminal', () => {
  const url = 'https://hooks.example.com/x';
  expect(toChannel({ webhook: 'slack' }, { url }, 'fr')).toEqual({
    destination: { type: 'webhook', format: 'slack', url },
    minSeverity: 'warning',
    language: 'fr',
  });
  const chosen = {
    webhook: 'json',
    minSeverity: 'error',
    language: 'en',
    kind: ['node'],
    stack: ['shop'],
  } as const;
  expect(toChannel(chosen, {}, 'fr')).toEqual({
    destination: { type: 'webhook', format: 'json' },
    minSeverity: 'error',
    language: 'en',
    kinds: ['node'],
    stacks: ['shop'],
  });
});

test.each([
  [{}, { host: 'mail.example.com', port: 587, security: 'starttls' }],
  [{ security: 'tls' }, { port: 465 }],
  [
    { smtp: 'mail.example.com:2525', security: 'none' },
    { host: 'mail.example.com', port: 2525 },
  ],
  [{ smtp: 'fd00::1' }, { host: 'fd00::1', port: 587 }],
  [{ smtp: '[fd00::1]:25' }, { host: 'fd00::1', port: 25 }],
] as const)('parses an SMTP server with %j', (options, destination) => {
  expect(toChannel({ ...mail, ...options }, {}, 'en').destination).toMatchObject(destination);
});

test.each([
  [{}, /--webhook, or --smtp/],
  [{ ...mail, webhook: 'json' }, /--webhook, or --smtp/],
  [{ smtp: 'mail.example.com' }, /--from and --to/],
  [{ ...mail, smtp: 'mail.example.com:smtp' }, /--smtp: "mail.example.com:smtp" is not a valid address/],
] as const)('rejects %j', (options, message) => {
  expect(() => toChannel(options, {}, 'en')).toThrow(message);
});
