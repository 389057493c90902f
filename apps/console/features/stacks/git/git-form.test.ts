import { expect, test } from 'vitest';

import type { StackGitView } from '@skep/contract';

import { gitFormOf, toPatch, toDeployBody } from './git-form.ts';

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

test("a form with only an address uses the manager's defaults and polls every five minutes", () => {
  expect(toDeployBody({ ...gitFormOf(undefined), address: ' git@git.example:shop.git ' })).toEqual({
    address: 'git@git.example:shop.git',
    pollIntervalMs: 300_000,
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
    variables: { TAG: '2' },
  });
});
