import { expect, test } from 'vitest';

import type { StackGitView } from '@skep/contract';

import {
  gitFormOf,
  redactGitDraft,
  hasInvalidTimeout,
  toDeployBody,
  toPatch,
  toPlanBody,
} from './git-form.ts';

const VIEW: StackGitView = {
  address: 'https://git.example/team/shop.git',
  ref: 'main',
  commit: { id: 'a'.repeat(40), subject: 'first' },
  paths: ['compose.yaml'],
  secret: 'git_token',
  pollIntervalMs: 300_000,
  variables: ['TAG'],
  prune: true,
  setBy: 'ada',
  setAtMs: 1,
  deployedAtMs: 2,
  isReplaced: false,
};

test("a form with only an address uses the manager's defaults, builds, and polls every five minutes", () => {
  expect(toDeployBody({ ...gitFormOf(undefined), address: ' git@git.example:shop.git ' })).toEqual({
    address: 'git@git.example:shop.git',
    pollIntervalMs: 300_000,
    build: {},
  });
});

test('converts the form fields to a request', () => {
  const form = {
    ...gitFormOf(undefined),
    address: 'https://git.example/shop.git',
    paths: 'compose.yaml\n\n deploy/prod.yaml ',
    variables: 'TAG=1\n# a remark\nNAME="two words"',
    pollIntervalMs: 0,
    isPruning: false,
    isBuilding: false,
  };
  expect(toDeployBody(form)).toEqual({
    address: 'https://git.example/shop.git',
    paths: ['compose.yaml', 'deploy/prod.yaml'],
    variables: { TAG: '1', NAME: 'two words' },
    prune: false,
  });
});

test('an update sends only changed fields, and null for cleared ones', () => {
  const form = gitFormOf(VIEW);
  expect(toPatch(form, VIEW)).toEqual({});
  expect(toPatch({ ...form, ref: '', secret: '', pollIntervalMs: 0, isPruning: false }, VIEW)).toEqual({
    ref: null,
    secret: null,
    pollIntervalMs: null,
    prune: false,
  });
  expect(toPatch({ ...form, ref: 'v2', variables: 'TAG=2' }, VIEW)).toEqual({
    ref: 'v2',
    variableChanges: { TAG: '2' },
  });
});

// The form shows this timeout as 1h30m.
const BUILDING: StackGitView = { ...VIEW, build: { node: 'worker-1', timeoutMs: 5_415_000 } };

test('an update keeps the build settings that the user has not edited', () => {
  const form = gitFormOf(BUILDING);
  expect(toPatch({ ...form, ref: 'v2' }, BUILDING)).toStrictEqual({ ref: 'v2' });
  expect(toPatch({ ...form, buildNode: '' }, BUILDING)).toStrictEqual({ build: { timeoutMs: 5_415_000 } });
  expect(toPatch({ ...form, buildTimeout: '' }, BUILDING)).toStrictEqual({ build: { node: 'worker-1' } });
});

test('an update keeps the settings that have changed since the form was opened', () => {
  const current = { ...BUILDING, ref: 'v3', build: { node: 'worker-2' } };
  expect(toPatch(gitFormOf(VIEW), VIEW, current)).toStrictEqual({});
  expect(toPatch({ ...gitFormOf(BUILDING), buildTimeout: '10m' }, BUILDING, current)).toStrictEqual({
    build: { node: 'worker-2', timeoutMs: 600_000 },
  });
});

test('turns builds on and off, in the plan too', () => {
  expect(toPatch({ ...gitFormOf(VIEW), isBuilding: true }, VIEW)).toStrictEqual({ build: {} });
  const off = { ...gitFormOf(BUILDING), isBuilding: false };
  expect(toPatch(off, BUILDING)).toStrictEqual({ build: null });
  expect(toPlanBody(off, BUILDING).build).toBeNull();
  expect(toPlanBody(gitFormOf(BUILDING), BUILDING).build).toMatchObject({ node: 'worker-1' });
  expect(toPlanBody(off, undefined)).not.toHaveProperty('build');
});

test.each([
  ['', false],
  ['1s', false],
  ['1h 30m', false],
  ['24h', false],
  ['30', true],
  ['999ms', true],
  ['25h', true],
])('the timeout %j is invalid: %s', (buildTimeout, isInvalid) => {
  expect(hasInvalidTimeout({ ...gitFormOf(BUILDING), buildTimeout })).toBe(isInvalid);
  expect(hasInvalidTimeout({ ...gitFormOf(VIEW), buildTimeout })).toBe(false);
});

test('the plan and the update change single variables', () => {
  const form = { ...gitFormOf(VIEW), variables: 'A=2', removedVariables: ['TAG'] };
  const variableChanges = { A: '2', TAG: null };
  expect(toPatch(form, VIEW)).toEqual({ variableChanges });
  expect(toPlanBody(form, VIEW)).toEqual({ ...toPlanBody(gitFormOf(VIEW), VIEW), variableChanges });
  expect(toPlanBody(gitFormOf(VIEW), VIEW).variableChanges).toEqual({});
});

test.each([
  ['https://ann:t0k@n@git.test/shop.git', 'https://git.test/shop.git'],
  [' HTTPS://t0ken@git.test/shop.git', ' HTTPS://git.test/shop.git'],
  ['ssh://git@git.test/shop.git', 'ssh://git@git.test/shop.git'],
])('a stored draft has no variables, and the URL %s becomes %s', (address, stored) => {
  const form = { ...gitFormOf(undefined), ref: 'main' };
  const draft = { name: 'shop', form: { ...form, address, variables: 'KEY=1' }, base: undefined };
  expect(redactGitDraft(draft)).toEqual({ ...draft, form: { ...form, address: stored } });
});
