import { expect, test } from 'vitest';

import { describeGit, parseGitChanges, parseSyncOptions, parseGitSource } from './git.ts';

const ADDRESS = 'https://git.example/team/shop.git';

test('converts flags to a Git source', () => {
  expect(parseGitSource({ env: ['A=1'] })).toBeUndefined();
  const options = {
    git: ADDRESS,
    path: ['a.yaml', 'b.yaml'],
    gitSecret: 'repo',
    env: ['TAG=1=2'],
    profile: ['x'],
  };
  expect(parseGitSource(options)).toEqual({
    address: ADDRESS,
    paths: ['a.yaml', 'b.yaml'],
    secret: 'repo',
    variables: { TAG: '1=2', COMPOSE_PROFILES: 'x' },
  });
  expect(parseSyncOptions({ pollInterval: '5m', webhook: true })).toEqual({
    pollIntervalMs: 300_000,
    webhook: true,
  });
});

test.each([
  [{ ref: 'main' }, /require --git/],
  [{ webhook: true }, /require --git/],
  [{ git: ADDRESS, composeFile: ['a.yaml'] }, /-c cannot be used with --git; use --path/],
  [{ git: ADDRESS, message: 'why' }, /--message cannot be used with --git/],
])('rejects %j', (options, message) => {
  expect(() => parseGitSource(options)).toThrow(message);
});

test('a patch has only the given fields, and null clears a field', () => {
  expect(parseGitChanges({ json: true, sync: true })).toEqual({});
  expect(parseGitChanges({ pollInterval: false, gitSecret: false, webhook: false })).toEqual({
    pollIntervalMs: null,
    secret: null,
    webhook: false,
  });
  expect(() => parseGitChanges({ pollInterval: '5s' })).toThrow(/at least 1m/);
});

test('describes the Git source of a stack', () => {
  const git = {
    address: ADDRESS,
    ref: 'main',
    commit: { id: '3f2c1a9'.padEnd(40, '0'), subject: 'Sell tea' },
    error: { message: 'there is no secret repo', sinceMs: 0 },
    paths: ['deploy/compose.yaml'],
    secret: 'repo',
    pollIntervalMs: 300_000,
    webhook: { path: '/api/v1/stacks/shop/git/webhook' },
    variables: [],
    prune: true,
    setBy: 'ada',
    setAtMs: 0,
    deployedAtMs: 0,
    isReplaced: true,
    lastPollAtMs: 60_000,
    nextPollAtMs: 360_000,
  };
  expect(describeGit(git, 120_000)).toBe(`repository: ${ADDRESS}
ref:        main
files:      deploy/compose.yaml
commit:     3f2c1a9 Sell tea, deployed 2m ago
auto-sync:  every 5m and on webhook
last check: 1m ago, next in 4m
webhook:    /api/v1/stacks/shop/git/webhook
secret:     repo
set up by:  ada, 2m ago
error:      there is no secret repo (for 2m)
note:       the stack was deployed from another source; the next commit or --sync replaces that deploy`);
});
