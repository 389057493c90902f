import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, request, type IncomingHttpHeaders, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { proxyRequest, proxyUpgrade } from './proxy.ts';

let dir: string;
let manager: Server;
let proxy: Server;
let seen: IncomingHttpHeaders;

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'skep-proxy-'));
  const socket = join(dir, 'manager.sock');
  manager = createServer((incoming, response) => {
    seen = incoming.headers;
    response.end('ok');
  });
  manager.on('upgrade', (incoming, client) => {
    seen = incoming.headers;
    client.end('HTTP/1.1 400 No\r\nconnection: close\r\ncontent-length: 0\r\n\r\n');
  });
  proxy = createServer((incoming, response) => proxyRequest(incoming, response, socket));
  proxy.on('upgrade', (incoming, client, head) => proxyUpgrade(incoming, client, head, socket));
  await Promise.all([
    once(manager.listen(socket), 'listening'),
    once(proxy.listen(join(dir, 'door')), 'listening'),
  ]);
});

afterEach(() => {
  proxy.close();
  manager.close();
  rmSync(dir, { recursive: true, force: true });
});

test.each([
  ['a request', {}],
  ['a WebSocket', { connection: 'Upgrade', upgrade: 'websocket' }],
])('strips caller identity headers from %s', async (_what, more) => {
  const headers = {
    'X-Skep-Principal': 'someone',
    'x-skep-from': '10.0.0.1',
    'x-skep-secure': '1',
    'x-skep-forward-key': 'guess',
    'x-skep-peer': Buffer.from('{"uid":12345}').toString('base64url'),
    'x-skep-via': 'cli',
    ...more,
  };
  const outgoing = request({ socketPath: join(dir, 'door'), path: '/api/v1/me', headers }).end();
  const [reply] = (await once(outgoing, 'response')) as [{ resume: () => void }];
  reply.resume();
  expect(Object.keys(seen).filter((name) => name.startsWith('x-skep-'))).toEqual([
    'x-skep-via',
    'x-skep-peer',
  ]);
  const peer: unknown = JSON.parse(Buffer.from(String(seen['x-skep-peer']), 'base64url').toString());
  expect(peer).toMatchObject({ uid: process.getuid?.() });
});
