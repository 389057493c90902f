import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

import { afterEach, expect, test } from 'vitest';

import type { Credentials } from './registry-auth.ts';
import { RegistryConnection } from './registry-connection.ts';

const PATH = '/v2/app/manifests/1';
const CREDENTIALS = { username: 'ann', password: 'secret' };
const servers: Server[] = [];

afterEach(() => {
  servers.splice(0).forEach((server) => server.close().closeAllConnections());
});

/** Returns the server's URL, and each request as its path and its authorization scheme or token. */
async function serve(
  handle: (request: IncomingMessage, response: ServerResponse) => void,
): Promise<{ url: string; seen: string[] }> {
  const seen: string[] = [];
  const server = createServer((request, response) => {
    seen.push(
      `${request.url?.split('?')[0] ?? ''} ${request.headers.authorization?.replace(/^Basic .*/, 'Basic') ?? '-'}`,
    );
    handle(request, response);
  }).listen(0, '127.0.0.1');
  servers.push(server);
  await once(server, 'listening');
  return { url: `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`, seen };
}

function registryWithTokens(realm = ''): ReturnType<typeof serve> {
  return serve(({ url = '', headers }, response) => {
    if (url.startsWith('/token')) {
      response.end('{"token":"t"}');
    } else if (url.startsWith('/moved')) {
      response.writeHead(307, { location: '/token' }).end();
    } else if (headers.authorization === 'Bearer t') {
      response.end('manifest');
    } else {
      const address = realm.startsWith('http') ? realm : `http://${headers.host ?? ''}${realm || '/token'}`;
      response.writeHead(401, { 'www-authenticate': `Bearer realm="${address}"` }).end();
    }
  });
}

function redirectTo(target: string): ReturnType<typeof serve> {
  return serve(({ url = '' }, response) => response.writeHead(307, { location: `${target}${url}` }).end());
}

async function get(base: string, credentials: Credentials, times = 1): Promise<string> {
  const connection = new RegistryConnection('example.com', {}, credentials, base);
  try {
    let text = '';
    for (let count = 0; count < times; count += 1) {
      const response = await connection.expect(
        { method: 'GET', path: PATH, scope: 'pull' },
        [200],
        'manifest',
      );
      text = await response.body.text();
    }
    return text;
  } finally {
    await connection.close();
  }
}

test('uses an anonymous token for a registry behind a redirect', async () => {
  const target = await registryWithTokens();
  const front = await redirectTo(target.url);
  expect(await get(front.url, CREDENTIALS, 2)).toBe('manifest');
  expect(target.seen).toEqual([`${PATH} -`, '/token -', `${PATH} Bearer t`, `${PATH} Bearer t`]);
  expect(front.seen).toEqual([`${PATH} -`, `${PATH} -`]);
});

test('follows a token service redirect, and sends credentials only to its origin', async () => {
  const sameOrigin = await registryWithTokens('/moved');
  expect(await get(sameOrigin.url, CREDENTIALS)).toBe('manifest');
  expect(sameOrigin.seen.slice(1, 3)).toEqual(['/moved Basic', '/token Basic']);

  const tokens = await registryWithTokens();
  const moved = await redirectTo(tokens.url);
  const registry = await registryWithTokens(`${moved.url}/token`);
  expect(await get(registry.url, CREDENTIALS)).toBe('manifest');
  expect(await get(registry.url, { identityToken: 'refresh' })).toBe('manifest');
  expect([moved.seen[0], tokens.seen]).toEqual(['/token Basic', ['/token -', '/token -']]);
});

test('does not send a refresh token to another origin', async () => {
  const methods: unknown[] = [];
  const tokens = await serve((request, response) => {
    methods.push([request.method, request.headers['content-length']]);
    response.end('{"token":"t"}');
  });
  const registry = await registryWithTokens(`${(await redirectTo(tokens.url)).url}/token`);
  await get(registry.url, { identityToken: 'refresh' });
  expect(methods).toEqual([['GET', undefined]]);
});

test.each(['/hub', '/hub/', '/hub/v2'])('puts the mirror path %s before /v2/', async (path) => {
  const mirror = await serve((_, response) => response.end('manifest'));
  await get(`${mirror.url}${path}`, {});
  expect(mirror.seen).toEqual([`/hub${PATH} -`]);
});
