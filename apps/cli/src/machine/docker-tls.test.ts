import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect as connectTcp } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { connect, type Server } from 'node:tls';
import { promisify } from 'node:util';

import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { hasDocker, refreshDockerContext, useDockerContext } from './docker-context.ts';
import { dockerEndpointOf, listenForDocker } from './docker-tls.ts';
import { createSelfSigned } from './self-signed.ts';

const home = mkdtempSync(join(tmpdir(), 'skep, tls-'));
let server: Server;
let connections = 0;

/** A Docker API whose execs print the size of their input once it has ended. */
const engine = createServer((_request, response) => {
  response.setHeader('Api-Version', '1.44');
  response.end(JSON.stringify({ Id: 'e', ExitCode: 0, Config: {}, State: { Running: true } }));
}).on('upgrade', (request, socket: Duplex, head: Buffer) => {
  let bytes = head.length - Number(request.headers['content-length']);
  socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n');
  socket.on('data', (chunk: Buffer) => (bytes += chunk.length));
  socket.on('end', () => {
    const text = Buffer.from(String(bytes));
    socket.end(Buffer.concat([Buffer.of(1, 0, 0, 0, 0, 0, 0, text.length), text]));
  });
});

function listen(): Promise<Server> {
  return listenForDocker('work', (client) => {
    connections += 1;
    engine.emit('connection', client);
  });
}

beforeAll(async () => {
  vi.stubEnv('XDG_DATA_HOME', home);
  vi.stubEnv('DOCKER_CONFIG', join(home, 'docker'));
  vi.stubEnv('DOCKER_HOST', undefined);
  vi.stubEnv('DOCKER_CONTEXT', undefined);
  server = await listen();
});

afterAll(() => {
  server.close();
  vi.unstubAllEnvs();
  rmSync(home, { recursive: true });
});

test.each([
  ['no certificate', {}],
  ['another certificate', createSelfSigned('clientAuth')],
])('a client with %s is rejected', async (_title, credentials) => {
  const { host, certDirectory = '' } = dockerEndpointOf('work');
  const ca = readFileSync(join(certDirectory, 'ca.pem'));
  const before = connections;
  const client = connect({ host: '127.0.0.1', port: Number(new URL(host).port), ca, ...credentials });
  await once(client, 'secureConnect');
  client.end('GET /_ping HTTP/1.0\r\n\r\n');
  await new Promise((resolve) => client.on('error', resolve).on('close', resolve).resume());
  expect(connections).toBe(before);
});

test('a connection that ends before its handshake is closed', async () => {
  const client = connectTcp(Number(new URL(dockerEndpointOf('work').host).port), '127.0.0.1');
  expect(await client.end().toArray()).toEqual([]);
});

test('the endpoint and its keys survive a restart', async () => {
  const state = () => {
    const { host, certDirectory = '' } = dockerEndpointOf('work');
    return [host, readFileSync(join(certDirectory, 'key.pem'), 'utf8')];
  };
  const before = state();
  await once(server.close(), 'close');
  server = await listen();
  expect(state()).toEqual(before);
});

test.skipIf(!hasDocker())(
  'the docker CLI can close stdin through an upgraded context',
  async () => {
    expect(useDockerContext('work', { host: `unix://${join(home, 'old.sock')}` })).toBe(true);
    refreshDockerContext('work', dockerEndpointOf('work'));
    for (const bytes of [0, 300_000]) {
      const run = promisify(execFile)('docker', ['exec', '-i', 'box', 'wc'], { timeout: 20_000 });
      run.child.stdin?.end(Buffer.alloc(bytes));
      expect((await run).stdout).toBe(String(bytes));
    }
  },
  60_000,
);
