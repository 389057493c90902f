import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test, vi } from 'vitest';

import { SwarmError } from '@skep/kernel';

import { readContexts, writeContexts } from '../connection/contexts.ts';
import { fakeManager } from '../testing/fake-manager.ts';

const ME = {
  principal: 'user:ada',
  name: 'cli on a',
  role: 'viewer',
  via: 'token',
  tokenId: 't1',
  permissions: [],
};

async function logOut(me: object, removal: object) {
  const directory = mkdtempSync(join(tmpdir(), 'skep-logout-'));
  vi.stubEnv('XDG_CONFIG_HOME', directory);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(directory, { recursive: true });
  });
  const { swarm, host, writes } = await fakeManager({ 'GET /me': me, 'DELETE /tokens/t1': removal });
  writeContexts({ current: 'prod', contexts: { prod: { host, token: 'SKEP-1' } } });
  return { ...(await swarm('logout')), writes, current: readContexts().current };
}

test('revokes the token, and removes the context', async () => {
  expect(await logOut(ME, { rev: 1 })).toMatchObject({
    exitCode: 0,
    writes: ['DELETE /tokens/t1'],
    current: 'default',
  });
});

test('fails and keeps the context if the token was not revoked', async () => {
  const { exitCode, stderr, current } = await logOut(ME, new SwarmError('internal', 'disk error'));
  expect(exitCode).not.toBe(0);
  expect(stderr).toContain('is still signed in');
  expect(current).toBe('prod');
});

test('removes the context of a token that the manager rejects', async () => {
  const result = await logOut(new SwarmError('unauthenticated', 'the token has expired'), {});
  expect(result).toMatchObject({ exitCode: 0, writes: [], current: 'default' });
  expect(result.stderr).toContain('the token has expired');
});
