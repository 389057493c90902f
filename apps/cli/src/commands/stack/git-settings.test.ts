import { expect, test } from 'vitest';

import { assertStoredVariables, withStoredSource } from './git-settings.ts';
import { parseGitChanges } from './git.ts';

const address = 'https://git.example/shop.git';
const KEPT = { address, ref: 'live', paths: ['deploy.yaml'], secret: 'repo', prune: false };
const STORED = { ...KEPT, variables: ['A', 'B'] };

test('a repeated deploy keeps the settings and variables that it omits', () => {
  expect(withStoredSource({ address, ref: 'next', variables: { A: '5' } }, STORED)).toEqual({
    ...KEPT,
    ref: 'next',
    variableChanges: { A: '5' },
  });
  expect(withStoredSource({ address }, STORED)).toEqual({ ...KEPT, variableChanges: {} });
});

test('a deploy with all variables replaces the stored ones', () => {
  const variables = { A: '1', B: '2' };
  expect(withStoredSource({ address, variables }, STORED)).toEqual({ ...KEPT, variables });
});

test.each([
  ['https://git.example/moved.git', 'repo'],
  ['https://other.example/shop.git', undefined],
  ['http://git.example/shop.git', undefined],
])('a deploy from %s has the secret %s', (other, secret) => {
  expect(withStoredSource({ address: other }, STORED).secret).toBe(secret);
});

test('flags unset single settings and variables', () => {
  expect(parseGitChanges({ ref: false, path: false, prune: true, env: ['A='], envRm: ['B'] })).toEqual({
    ref: null,
    paths: null,
    prune: true,
    variableChanges: { A: '', B: null },
  });
  expect(() => assertStoredVariables(['A', 'C'], STORED)).toThrow('has no variable C; use one of A, B');
});
