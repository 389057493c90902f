import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';

import { expect, onTestFinished, test } from 'vitest';

import { parseHost } from './target.ts';
import { textClient, type TextClient } from './text-client.ts';

const GET = { method: 'GET', timeoutMs: 60_000 };

async function clientOf(listener: RequestListener): Promise<TextClient> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return textClient(parseHost(`http://127.0.0.1:${String((server.address() as AddressInfo).port)}`));
}

test('sends the body of any method, and reuses the connection', async () => {
  const ports = new Set<unknown>();
  const send = await clientOf((request, response) => {
    ports.add(request.socket.remotePort);
    request.pipe(response.writeHead(409));
  });
  for (const method of ['POST', 'DELETE']) {
    expect(await send('/', { ...GET, method, body: 'é' })).toMatchObject({ status: 409, body: 'é' });
  }
  expect(ports.size).toBe(1);
});

test('rejects a truncated response', async () => {
  const send = await clientOf((_request, response) => response.write('{', () => response.destroy()));
  await expect(send('/', GET)).rejects.toThrow('aborted');
});

test('rejects after the timeout, and with the reason of the signal', async () => {
  const send = await clientOf(() => undefined);
  await expect(send('/', { ...GET, timeoutMs: 10 })).rejects.toThrow('timed out');
  await expect(send('/', { ...GET, signal: AbortSignal.abort(new Error('why')) })).rejects.toThrow('why');
});

test('a socket without a path is invalid', () => {
  expect(() => parseHost('unix://')).toThrow('invalid --host');
});
