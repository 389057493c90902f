import { expect, test } from 'vitest';

import { PREVIEW_DEFAULTS, type PreviewOptions } from '@skep/model';

import type { PullRequest } from '../forge/index.ts';
import { selectHeads } from './select-heads.ts';

const OPTIONS: PreviewOptions = {
  ...PREVIEW_DEFAULTS,
  domain: 'p.test',
  pullRequests: true,
  branches: [],
  variables: {},
};

const request = (number: number, fields: Partial<PullRequest> = {}): PullRequest =>
  ({
    number,
    title: '',
    author: '',
    url: '',
    isFork: false,
    branch: 'fix',
    baseBranch: 'main',
    sha: 'a',
    ...fields,
  }) as PullRequest;

const select = (options: Partial<PreviewOptions>, pullRequests: PullRequest[], names: string[] = []) =>
  selectHeads(
    { ...OPTIONS, ...options },
    { pullRequests, branches: new Map(names.map((name) => [name, 'b'])), ownBranch: 'main' },
  );

test.each([
  ['feature/*', ['feature/a', 'feature/a/b']],
  ['*', ['feature/a', 'feature/a/b', 'aba', 'a.b']],
  ['ab*ba', []],
  ['a*a', ['aba']],
  ['a.b', ['a.b']],
  ['*/a*b', ['feature/a/b']],
])('the pattern %s selects %j', (pattern, expected) => {
  const heads = select({ branches: [pattern] }, [], ['main', 'feature/a', 'feature/a/b', 'aba', 'a.b']);
  expect(heads.map(({ branch }) => branch)).toEqual(expected);
});

test('a pull request replaces the preview of its branch, unless it comes from a fork', () => {
  const requests = [
    request(1),
    request(2, { branch: 'next', isFork: true }),
    request(3, { baseBranch: 'old' }),
  ];
  const heads = select({ branches: ['*'], baseBranch: 'main' }, requests, ['fix', 'next']);
  expect(heads.map(({ branch, pullRequest }) => pullRequest?.number ?? branch)).toEqual(['next', 1, 2]);
});

test('the texts of a pull request are short and have no control characters', () => {
  const [head] = select({}, [request(1, { title: `\u001B[2J${'x'.repeat(195)}😀` })]);
  expect(head?.pullRequest?.title).toBe(` [2J${'x'.repeat(195)}\uFFFD`);
});

test('marks the requests of bots, and their branches without a request', () => {
  const requests = [request(1), request(2, { isBot: true }), request(3, { branch: 'renovate/vite' })];
  const heads = select({ branches: ['*'] }, requests, ['dependabot/npm/vite', 'next']);
  expect(heads.map(({ isBot }) => isBot)).toEqual([true, undefined, true, true, undefined]);
});
