import { homedir } from 'node:os';

import { expect, test } from 'vitest';

import { isCallerVariable } from './isolate-environment.ts';

test.each([
  'SKEP_HOST',
  'SKEP_TOKEN',
  'SKEP_CONTEXT',
  'SKEP_A_FUTURE_SETTING',
  'DOCKER_HOST',
  'DOCKER_CONFIG',
  'COMPOSE_FILE',
  'BUILDX_BUILDER',
  'REGISTRY_AUTH_FILE',
  'DATABASE_URL',
  'PGHOST',
  'XDG_CONFIG_HOME',
  'SSH_AUTH_SOCK',
  'GIT_DIR',
  'FORCE_COLOR',
])('hides %s', (name) => {
  expect(isCallerVariable(name)).toBe(true);
});

test.each(['PATH', 'TMPDIR', 'SKEP_SEED', 'SKEP_LAB', 'SKEP_TEST_LOG', 'UPDATE_GOLDEN'])(
  'keeps %s',
  (name) => {
    expect(isCallerVariable(name)).toBe(false);
  },
);

test('this test has a temporary home directory', () => {
  expect(homedir()).toMatch(/\/skep-home-\w+$/);
});
