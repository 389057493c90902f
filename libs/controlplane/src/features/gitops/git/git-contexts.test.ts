import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { buffer } from 'node:stream/consumers';

import { unwrap } from '@skep/kernel';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { GitServer } from '../../../testing/git-server.ts';
import type { GitBuildPlan } from '../build-plan.ts';
import { parseGitAddress } from '../git-address.ts';
import { GitContexts } from './git-contexts.ts';

const PREFIX = `skep-git-contexts-${String(process.pid)}-`;
const [server, other] = [new GitServer(), new GitServer()];
let commit = '';

beforeAll(async () => {
  await Promise.all([server.start(), other.start()]);
  server.login = other.login = 'ann:token';
  const deep = server.commit({ 'deep.txt': '' }, 'First', 'deep');
  server.commit({ 'src/lib.txt': '' }, 'First', 'lib');
  const lib = server.addSubmodule('lib', { path: 'src/deep', url: '../deep.git', commit: deep });
  server.commit({ 'src/newer.txt': '' }, 'Not pinned by the parent', 'lib');
  server.commit({
    'web/app.txt': '',
    'web/.gitattributes': 'app.txt export-ignore',
    Dockerfile: 'FROM scratch',
    key: 'x',
  });
  server.addSubmodule('shop', { path: 'web/lib', url: '../lib.git', commit: lib });
  commit = server.addSubmodule('shop', {
    path: 'foreign',
    url: other.address(),
    commit: other.commit({ a: '' }),
  });
});

afterAll(() => {
  server.stop();
  other.stop();
});

function pack(plan: Partial<GitBuildPlan>) {
  const address = unwrap(parseGitAddress(server.address()));
  const source = { address, credentials: { type: 'password', user: 'ann', password: 'token' } } as const;
  const context = { hostname: 'manager-1', prefix: PREFIX, signal: AbortSignal.timeout(20_000) };
  const empty = { services: [], images: [], options: {}, contexts: [], secrets: [] };
  return GitContexts.use({ source, commit }, context, async (contexts) => {
    const { options, input } = await contexts.pack({
      ...empty,
      directory: 'web',
      dockerfilePath: undefined,
      ...plan,
    });
    return { options, bytes: await buffer(input) };
  });
}

const filesOf = (input: Buffer): string[] =>
  execFileSync('tar', ['--list'], { input, encoding: 'utf8' })
    .split('\n')
    .filter((name) => name.endsWith('.txt'));

test('packs contexts that contain submodules or are inside one, and leaves no files behind', async () => {
  const { options, bytes } = await pack({
    dockerfilePath: 'Dockerfile',
    contexts: [{ name: 'src', directory: 'web/lib/src' }],
    secrets: [{ id: 'key', path: 'key' }],
  });
  expect(options).toMatchObject({ dockerfileText: 'FROM scratch', secrets: { key: 'eA==' } });
  const { sizeBytes } = options.contexts![0] as { sizeBytes: number };
  expect(filesOf(bytes.subarray(0, sizeBytes))).toEqual(['lib.txt', 'deep/deep.txt']);
  expect(filesOf(bytes.subarray(sizeBytes))).toEqual(['app.txt', 'lib/src/lib.txt', 'lib/src/deep/deep.txt']);
  expect(readdirSync(tmpdir()).filter((name) => name.startsWith(PREFIX))).toEqual([]);
});

test('does not send the credentials to the server of another submodule', async () => {
  await expect(pack({ directory: 'foreign' })).rejects.toThrow(
    /submodule foreign: .*requires authentication/,
  );
});

test('names a context that is not a directory', async () => {
  await expect(pack({ directory: 'key' })).rejects.toThrow('has no directory key');
});
