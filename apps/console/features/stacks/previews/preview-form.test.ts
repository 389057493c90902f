import { expect, test } from 'vitest';

import { commandOf, formOf, invalidFields, patchOf, webUrlOf } from './preview-form.ts';

const initial = formOf({
  domain: 'preview.example.com',
  project: 'previews',
  pullRequests: true,
  baseBranch: 'main',
  branches: ['feature/*'],
  maxCount: 10,
  expireAfterMs: 90_061_000,
  sleepAfterMs: 0,
  seed: { stack: 'shop', scrub: { service: 'db', command: 'scrub' } },
  variableNames: ['OLD'],
  forge: { kind: 'gitea', apiUrl: 'https://git.example.com/api/v1', path: 'team/shop' },
  owner: 'user:ada',
});

test('an untouched form is valid and changes nothing', () => {
  expect(invalidFields(initial, true)).toEqual([]);
  expect(patchOf(initial, initial)).toEqual({});
});

test('sends only the changed fields, and null for the cleared ones', () => {
  const typed = { baseBranch: ' ', seed: '', sleepAfterMs: '1m', variableChanges: 'TAG=a=b' };
  expect(patchOf({ ...initial, ...typed, removedVariables: ['OLD'] }, initial)).toEqual({
    baseBranch: null,
    seed: null,
    sleepAfterMs: 60_000,
    variableChanges: { OLD: null, TAG: 'a=b' },
  });
});

test('pull requests need a token, and branches do not', () => {
  expect(invalidFields(formOf(null), false)).toEqual(['domain', 'token']);
  expect(invalidFields({ ...initial, isTokenRemoved: true }, true)).toEqual(['token']);
  expect(invalidFields({ ...initial, pullRequests: false }, false)).toEqual([]);
});

test('reports values that are out of range, and half of a scrub', () => {
  const typed = { maxCount: '', expireAfterMs: '5s', sleepAfterMs: '5s', scrubService: '' };
  expect(invalidFields({ ...initial, ...typed }, true)).toEqual(Object.keys(typed));
});

test('a seed needs a scrub, or the explicit choice of original data with its volumes', () => {
  const form = { ...initial, scrubService: '', scrubCommand: '' };
  expect(invalidFields(form, true)).toEqual(['scrubService', 'scrubCommand']);
  expect(invalidFields({ ...form, isUnscrubbed: true }, true)).toEqual(['seedVolumes']);
  expect(
    commandOf('shop', patchOf({ ...form, isUnscrubbed: true, seedVolumes: 'data', isPublic: true }, initial)),
  ).toBe('swarm preview enable --public --seed shop --seed-volume data --no-scrub shop');
});

test('only http and https URLs become links', () => {
  const urls = ['https://a.example.com/1', 'data:text/html,a', '//a.example.com', 'https://', undefined];
  expect(urls.flatMap((url) => webUrlOf(url) ?? [])).toEqual(['https://a.example.com/1']);
});

test('the CLI command has the changed settings, and no secret', () => {
  const initial = formOf(null);
  const changed = {
    domain: 'p.example.com',
    token: 's3cret',
    branches: 'feature/* fix',
    variableChanges: 'KEY=s3cret',
  };
  expect(commandOf('shop', patchOf({ ...initial, ...changed, expireAfterMs: '2d' }, initial))).toBe(
    `swarm preview enable --domain p.example.com --token-file - --branch 'feature/*' --branch fix --env KEY="$KEY" --expire-after 2d shop`,
  );
  expect(commandOf('shop', { token: null, pullRequests: false, branches: [], seed: null })).toBe(
    'swarm preview enable --no-token --no-pull-requests --no-branch --no-seed shop',
  );
});
