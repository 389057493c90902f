import { expect, test } from 'vitest';

import { fakeManager } from '../testing/fake-manager.ts';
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

test.each([
  [
    '--webhook json',
    { type: 'webhook', format: 'json', host: 'old.example.com' },
    'webhook URL',
    '--url-file',
  ],
  [
    '--smtp mail.example.com --username skep --from skep@example.com --to ops@example.com',
    {
      type: 'email',
      host: 'mail.example.com',
      port: 587,
      security: 'starttls',
      username: 'skep',
      from: mail.from,
      to: mail.to,
    },
    'SMTP password',
    '--password-file',
  ],
])('set %s says that it keeps the stored secret', async (flags, destination, secret, flag) => {
  const item = { name: 'ops', destination, minSeverity: 'warning', language: 'en', setAtMs: 1, waiting: 0 };
  const { swarm } = await fakeManager({
    'GET /cluster/notification-channels': { items: [item] },
    'PUT /cluster/notification-channels/ops': { item, rev: 1 },
  });
  expect(await swarm(`notification set ${flags} ops`)).toMatchObject({
    exitCode: 0,
    stderr: `The ${secret} is unchanged. To replace it, use ${flag}.\n`,
  });
});
