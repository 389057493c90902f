import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';

import { expect, onTestFinished, test, vi } from 'vitest';

import { HttpPool } from './pool.ts';
import { sendRequest } from './request.ts';

const echo: RequestListener = (request, response) => {
  void text(request).then(
    (body) => response.end(`${request.method!} ${request.url!} ${body}`),
    () => undefined,
  );
};

function serverOf(listener: RequestListener): Server {
  const server = createServer(listener);
  onTestFinished(() => server.close().closeAllConnections());
  return server;
}

async function serveTcp(listener: RequestListener): Promise<URL> {
  const server = serverOf(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return new URL(`http://127.0.0.1:${String((server.address() as AddressInfo).port)}/`);
}

async function serveUnix(listener: RequestListener): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), 'http-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const path = join(directory, 'api.sock');
  await once(serverOf(listener).listen(path), 'listening');
  return path;
}

test('sends to a URL, a unix socket or an established connection', async () => {
  const socketPath = await serveUnix(echo);
  const targets = [
    new URL('/a', await serveTcp(echo)),
    { socketPath, path: '/a' },
    { socket: connect(socketPath), path: '/a' },
  ];
  for (const target of targets) {
    const body = Readable.from(['one', 'two']);
    expect(await text(await sendRequest(target, { method: 'PUT', body }))).toBe('PUT /a onetwo');
  }
});

test('reuses a connection only with keepAlive', async () => {
  const url = await serveTcp((request, response) => response.end(request.headers.connection));
  expect(await text(await sendRequest(url))).toBe('close');
  expect(await text(await sendRequest(url, { keepAlive: true }))).toBe('keep-alive');
});

test('returns a redirect without following it', async () => {
  const url = await serveTcp((_request, response) => response.writeHead(302, { location: '/b' }).end());
  expect((await sendRequest(url)).resume().statusCode).toBe(302);
});

test('the idle timeout applies to the headers and to the body', async () => {
  const url = await serveTcp((request, response) => request.url === '/body' && response.write('part'));
  const idleTimeout = { ms: 500, error: () => new Error('idle') };
  await expect(sendRequest(url, { idleTimeout })).rejects.toThrow('idle');
  await expect(text(await sendRequest(new URL('/body', url), { idleTimeout }))).rejects.toThrow('idle');
});

test('fails if the request body fails', async () => {
  const body = new Readable({ read: () => body.destroy(new Error('unreadable')) });
  await expect(sendRequest(await serveTcp(echo), { method: 'PUT', body })).rejects.toThrow('unreadable');
});

test('uses the given proxy, and otherwise the given lookup', async () => {
  const url = new URL('http://files.invalid/a');
  const proxies = { http: (await serveTcp(echo)).href };
  expect(await text(await sendRequest(url, { proxies }))).toBe('GET http://files.invalid/a ');
  const rejected = sendRequest(url, {
    proxies: { ...proxies, none: 'files.invalid' },
    lookup: (_name, _options, done) => done(new Error('not allowed'), []),
  });
  await expect(rejected).rejects.toThrow('not allowed');
});

test('a direct pool sends to its unix socket', async () => {
  const pool = HttpPool.direct({ socketPath: await serveUnix(echo) });
  const { body } = await pool.request('http://localhost/a', { method: 'POST', body: 'one' });
  expect(await body.text()).toBe('POST /a one');
  await pool.close();
});

test('a remote pool checks the host before it connects, and hides proxy credentials', async () => {
  const listener = vi.fn(echo);
  const url = await serveTcp(listener);
  const pool = HttpPool.remote({
    connections: 1,
    proxies: { https: 'http://user:secret@proxy.invalid:3128' },
    ca: undefined,
    proxyCa: () => undefined,
    isInsecure: false,
    checkHost: (hostname) => Promise.reject(new Error(`${hostname} is not allowed`)),
  });
  await expect(pool.request(url.href)).rejects.toThrow('127.0.0.1 is not allowed');
  expect(listener).not.toHaveBeenCalled();
  expect(pool.proxyOf('https://files.invalid/')).toBe('http://proxy.invalid:3128');
  await pool.destroy();
});
