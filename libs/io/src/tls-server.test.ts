import { once } from 'node:events';
import { connect, type AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls, type TlsOptions } from 'node:tls';

import { expect, onTestFinished, test } from 'vitest';

import { createHalfOpenTlsServer } from './tls-server.ts';

const host = '127.0.0.1';
const psk = Buffer.alloc(32, 7);
const ciphers = 'TLS_AES_128_GCM_SHA256:PSK-AES128-GCM-SHA256';

/** Starts a server that responds only after the end of its input, and returns its port. */
async function listen(options: TlsOptions = {}): Promise<number> {
  const server = createHalfOpenTlsServer({ ciphers, pskCallback: () => psk, ...options }, (socket) => {
    socket.resume().on('end', () => setImmediate(() => socket.end('done')));
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, host), 'listening');
  return (server.address() as AddressInfo).port;
}

test.each(['TLSv1.2', 'TLSv1.3'] as const)(
  'responds after a %s client has ended its input',
  async (maxVersion) => {
    const client = connectTls({
      host,
      port: await listen({ maxVersion }),
      ciphers,
      pskCallback: () => ({ psk, identity: 'test' }),
      checkServerIdentity: () => undefined,
    });
    expect(await text(client.end('input'))).toBe('done');
  },
);

test.each([
  ['before', Buffer.of()],
  ['during', Buffer.of(0x16, 3, 1)],
])('closes a connection that ends %s the handshake', async (_title, sent) => {
  expect(await text(connect(await listen(), host).end(sent))).toBe('');
});

test('closes a silent connection after the handshake timeout', async () => {
  expect(await text(connect(await listen({ handshakeTimeout: 10 }), host))).toBe('');
});
