import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { setTimeout } from 'node:timers/promises';
import { createServer, type TLSSocket } from 'node:tls';

import { expect, onTestFinished, test } from 'vitest';

import { DownloadPool, type Download, type DownloadOptions } from './download-pool.ts';

const psk = Buffer.alloc(32, 7);
const ciphers = 'TLS_AES_128_GCM_SHA256';
const REQUEST = { headers: {} };

const head = (sizeBytes: number): string => `HTTP/1.1 200 OK\r\nContent-Length: ${String(sizeBytes)}\r\n\r\n`;

/** Starts a server that calls `respond` for each request. */
async function open(
  respond: (socket: TLSSocket) => void,
  options: Partial<DownloadOptions> = {},
): Promise<{ readonly pool: DownloadPool; readonly sockets: readonly TLSSocket[] }> {
  const sockets: TLSSocket[] = [];
  const server = createServer({ ciphers, pskCallback: () => psk }, (socket) => {
    sockets.push(socket);
    socket.on('data', () => respond(socket)).on('error', () => undefined);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const pool = new DownloadPool(`127.0.0.1:${String((server.address() as AddressInfo).port)}`, {
    tls: { ciphers, pskCallback: () => ({ psk, identity: 'test' }) },
    verify: () => undefined,
    connectTimeoutMs: 60_000,
    headersTimeoutMs: 60_000,
    bodyTimeoutMs: 60_000,
    ...options,
  });
  onTestFinished(() => {
    pool.destroy();
    server.close();
  });
  return { pool, sockets };
}

async function read(download: Download, chunks: Buffer[] = []): Promise<Buffer> {
  for await (const chunk of download) {
    // A slow reader pauses the connection.
    await setTimeout(1);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

test('receives bodies of any size intact, and reuses connections', async () => {
  let body = Buffer.alloc(0);
  const { pool, sockets } = await open((socket) =>
    socket.write(Buffer.concat([Buffer.from(head(body.length)), body])),
  );
  for (const sizeBytes of [0, 1, 262_144, 3_000_001, 5]) {
    body = randomBytes(sizeBytes);
    expect((await read(await pool.get('/', REQUEST))).equals(body)).toBe(true);
  }
  // undici frees a connection a tick after its response, so the next request can open a second one.
  expect(sockets.length).toBeLessThanOrEqual(2);
  expect(pool.activeCount).toBe(0);
});

test.each([
  ['closes the connection', (socket: TLSSocket) => socket.end(`${head(9)}part`), {}, 'closed'],
  ['stalls', (socket: TLSSocket) => socket.write(`${head(9)}part`), { bodyTimeoutMs: 20 }, 'Timeout'],
])('delivers the received part and then fails if the server %s', async (_, respond, options, message) => {
  const { pool } = await open(respond, options);
  const chunks: Buffer[] = [];
  await expect(read(await pool.get('/', REQUEST), chunks)).rejects.toMatchObject({
    temporary: true,
    message: expect.stringContaining(message) as string,
  });
  expect([chunks.join(''), pool.activeCount]).toEqual(['part', 0]);
});

test.each([
  ['HTTP/1.1 200 OK\r\ncontent-length: -1\r\n\r\n', 'Content-Length'],
  ['HTTP/1.1 200 OK\r\ncontent-length: 1\r\ntransfer-encoding: chunked\r\n\r\n', 'content-length'],
  ['SSH-2.0\r\ncontent-length: 1\r\n\r\n', 'HTTP/1.1 protocol'],
  [`HTTP/1.1 200 OK\r\nx: ${'x'.repeat(100_000)}\r\n\r\n`, 'Headers Overflow'],
])('rejects malformed response %#', async (response, message) => {
  const { pool } = await open((socket) => socket.write(response));
  await expect(pool.get('/', REQUEST)).rejects.toThrow(message);
});

test('fails if the server does not respond, or if the request is cancelled', async () => {
  const silent = await open(() => undefined, { headersTimeoutMs: 20 });
  await expect(silent.pool.get('/', REQUEST)).rejects.toThrow('Timeout');
  const abort = new AbortController();
  const { pool } = await open(() => abort.abort());
  await expect(pool.get('/', { ...REQUEST, signal: abort.signal })).rejects.toThrow('aborted');
});

test('does not reuse a connection with an unread body', async () => {
  const { pool, sockets } = await open((socket) => socket.write(head(9)));
  (await pool.get('/', REQUEST)).destroy();
  await pool.get('/', REQUEST);
  expect(sockets).toHaveLength(2);
});

test('rejects a server that fails the verification', async () => {
  const { pool } = await open((socket) => socket.write(head(0)), { verify: () => new Error('another node') });
  await expect(pool.get('/', REQUEST)).rejects.toThrow('another node');
});
