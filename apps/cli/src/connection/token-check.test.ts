import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';

import { connect, resolveTarget } from './connection.ts';
import { writeContexts } from './contexts.ts';

const dir = mkdtempSync(join(tmpdir(), 'skep-token-'));
const host = `unix://${dir}/skep.sock`;
const paths: string[] = [];
let server: Server;

beforeAll(async () => {
  // The token is the name of its role.
  server = createServer(({ url = '', headers }, response) => {
    paths.push(url);
    const role = headers.authorization?.replace('Bearer ', '') ?? 'admin';
    response.statusCode = role === 'unverifiable' && url.endsWith('/me') ? 503 : 200;
    response.end(JSON.stringify({ principal: 'token:t', name: 't', role, via: 'token', permissions: [] }));
  });
  await new Promise<void>((resolve) => server.listen(`${dir}/skep.sock`, resolve));
});

afterEach(() => {
  paths.length = 0;
  vi.unstubAllEnvs();
});

afterAll(() => {
  server.closeAllConnections();
  server.close();
  rmSync(dir, { recursive: true });
});

test('a token from the flag, the environment or the context is sent on the local socket', async () => {
  const role = async (options: object): Promise<string> =>
    (await connect(resolveTarget(options)).client.call('getMe', {})).role;
  vi.stubEnv('XDG_CONFIG_HOME', dir);
  vi.stubEnv('SKEP_HOST', undefined);
  writeContexts({ current: 'here', contexts: { here: { host, token: 'deployer' } } });
  expect(await role({})).toBe('deployer');
  vi.stubEnv('SKEP_TOKEN', 'operator');
  expect(await role({ host })).toBe('operator');
  expect(await role({ host, token: 'viewer' })).toBe('viewer');
});

test('the host API and the engine require an admin token', async () => {
  const viewer = connect(resolveTarget({ host, token: 'viewer' }));
  await expect(viewer.local('POST', '/local/v1/leave')).rejects.toThrow('requires the admin role');
  await expect(viewer.engine('DELETE', '/volumes/v')).rejects.toThrow('requires the admin role');
  await expect(viewer.engineStream('/build', undefined)).rejects.toThrow('requires the admin role');
  expect(new Set(paths)).toEqual(new Set(['/api/v1/me']));
  await connect(resolveTarget({ host, token: 'admin' })).local('POST', '/local/v1/leave');
  expect(paths.at(-1)).toBe('/local/v1/leave');
});

test('a host without a manager can still join a cluster', async () => {
  const connection = connect(resolveTarget({ host, token: 'unverifiable' }));
  await expect(connection.local('POST', '/local/v1/leave')).rejects.toThrow('cannot verify the token');
  await connection.local('POST', '/local/v1/join');
  expect(paths.at(-1)).toBe('/local/v1/join');
});

test('an empty SKEP_TOKEN does not fall back to the token of the context', () => {
  vi.stubEnv('XDG_CONFIG_HOME', dir);
  vi.stubEnv('SKEP_HOST', undefined);
  writeContexts({
    current: 'prod',
    contexts: { prod: { host: 'https://manager.example:8377', token: 'admin' } },
  });
  vi.stubEnv('SKEP_TOKEN', undefined);
  expect(resolveTarget({}).token).toBe('admin');
  vi.stubEnv('SKEP_TOKEN', '');
  expect(resolveTarget({}).token).toBe('');
});
