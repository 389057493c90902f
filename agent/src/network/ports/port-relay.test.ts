import { connect, createServer } from 'node:net';
import type { AddressInfo, Server } from 'node:net';
import { text } from 'node:stream/consumers';

import { requireIp } from '@skep/kernel';
import { afterEach, expect, test } from 'vitest';

import { openSocket } from '../kernel/libc.ts';
import { TcpRelay } from './port-relay.ts';

let relay: TcpRelay | undefined;
let server: Server | undefined;

afterEach(() => {
  relay?.close();
  server?.close();
});

/** Starts a server that echoes its input in upper case after EOF. */
async function upperCaser(): Promise<number> {
  const created = createServer({ allowHalfOpen: true }, (socket) => {
    void text(socket).then((input) => socket.end(input.toUpperCase()));
  });
  server = created;
  await new Promise<void>((resolve) => created.listen(0, '127.0.0.1', resolve));
  return (created.address() as AddressInfo).port;
}

/** Listens on a free loopback port. */
function listen(): { readonly fd: number; readonly port: number } {
  for (let port = 41_000; ; port += 1) {
    try {
      return {
        fd: openSocket({ protocol: 'tcp', address: requireIp('127.0.0.1'), port, mode: 'serve' }),
        port,
      };
    } catch {
      // In use. Try the next port.
    }
  }
}

function request(port: number, payload: string): Promise<string> {
  const socket = connect({ host: '127.0.0.1', port, allowHalfOpen: true });
  socket.end(payload);
  return text(socket);
}

test('relays both directions, also after the client half-closes', async () => {
  const port = await upperCaser();
  const { fd, port: published } = listen();
  relay = new TcpRelay(fd, () => ({ address: '127.0.0.1', port }));
  const payload = 'hello '.repeat(100_000);
  expect(await request(published, payload)).toBe(payload.toUpperCase());
});

test('closes the connection if there is no target', async () => {
  const { fd, port } = listen();
  relay = new TcpRelay(fd, () => undefined);
  await expect(request(port, 'hello').catch(() => '')).resolves.toBe('');
});
