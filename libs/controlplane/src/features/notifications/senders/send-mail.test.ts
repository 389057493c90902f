import type { AddressInfo } from 'node:net';
import { hostname } from 'node:os';
import { text } from 'node:stream/consumers';

import { SMTPServer } from 'smtp-server';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { readerFor } from '../../../cluster/audit/utc-reader.ts';
import { testMessage } from '../message.ts';
import { DEFAULT_EGRESS } from './egress-policy.ts';
import { greetingName, sendMail } from './send-mail.ts';

const received: { greeting: string; mail: string }[] = [];
const server = new SMTPServer({
  disabledCommands: ['AUTH', 'STARTTLS'],
  disableReverseLookup: true,
  onRcptTo: ({ address }, _session, done) => {
    done(address.startsWith('gone@') ? new Error('no such user') : undefined);
  },
  onData: (stream, session, done) => {
    void text(stream).then((mail) => {
      received.push({ greeting: session.hostNameAppearsAs, mail });
      done();
    });
  },
}).on('error', () => undefined);

beforeAll(() => new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve)));
afterAll(() => new Promise<void>((resolve) => server.close(resolve)));

function send(to: string[], security: 'none' | 'tls' | 'starttls' = 'none'): Promise<void> {
  const { port } = server.server.address() as AddressInfo;
  const place = { type: 'email', host: '127.0.0.1', port, security, from: 'skep@example.com', to } as const;
  const message = testMessage('team', { id: 'm1', atMs: 0, cluster: 'test' }, readerFor('en'));
  return sendMail(place, {}, message, { egress: DEFAULT_EGRESS, timeoutMs: 20_000 });
}

test.each([
  ['manager-1', 'example.com'],
  ['manager-1.localdomain', 'example.com'],
  ['10.0.0.1', 'example.com'],
  ['m1.example.org', 'm1.example.org'],
])('the host %s greets as %s', (host, expected) => {
  expect(greetingName(host, 'skep@example.com')).toBe(expected);
});

test('the greeting and the message id have a domain name', async () => {
  await send(['ops@example.com']);
  const name = greetingName(hostname(), 'skep@example.com');
  expect(received.at(-1)?.greeting).toBe(name.toLowerCase());
  expect(received.at(-1)?.mail).toContain(`Message-ID: <m1@${name}>`);
});

test('names the rejected recipients in the error', async () => {
  await expect(send(['ops@example.com', 'gone@example.com'])).rejects.toMatchObject({
    message: expect.stringContaining('rejected the email for gone@example.com; the other'),
    details: { isPartlySent: true },
  });
});

test.each(['tls', 'starttls'] as const)(
  'explains the error when the server does not support %s',
  async (security) => {
    await expect(send(['ops@example.com'], security)).rejects.toThrow(/TLS negotiation with .* failed/);
  },
);
