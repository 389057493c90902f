import { expect, test } from 'vitest';

import { nextStep, type DirectoryState, type Step } from './next-step.ts';

const [target, newer, older] = [
  { major: 17, directory: '/own/17' },
  { major: 18, directory: '/host/18' },
  { major: 15, directory: '/host/15' },
];
const INSTALLED = [target, newer, { major: 17, directory: '/host/17' }, older];
const STATE: DirectoryState = { path: '/data', version: '17', hasDatabase: true, staged: [] };
const refusal = (pattern: RegExp): Step => ({
  kind: 'refuse',
  reason: expect.stringMatching(pattern) as string,
});

test.each<[string, Partial<DirectoryState>, Step]>([
  ['current data', {}, { kind: 'run', target }],
  ['an empty directory', { version: undefined, hasDatabase: false }, { kind: 'create', target }],
  ['an interrupted initdb', { version: '16', hasDatabase: false }, { kind: 'create', target }],
  ['older data', { version: '15' }, { kind: 'convert', source: older, target }],
  ['newer data', { version: '18' }, { kind: 'convert', source: newer, target }],
  ['an uncommitted copy', { version: '15', staged: ['a'] }, { kind: 'discard', name: 'a' }],
  ['a committed copy', { version: 'b', staged: ['a', 'b'] }, { kind: 'switch', name: 'b' }],
  ['a partial switch', { version: 'a', staged: ['a'], hasDatabase: false }, { kind: 'switch', name: 'a' }],
  ['a lost copy', { version: 'a', hasDatabase: false }, refusal(/PG_VERSION contains "a"/)],
  ['data without a version', { version: undefined, staged: ['a'] }, refusal(/PG_VERSION is missing/)],
  ['unreadable data', { version: '16' }, refusal(/\/data requires PostgreSQL 16.*postgresql-16/)],
])('the next step for %s', (_title, state, step) => {
  expect(nextStep({ ...STATE, ...state }, INSTALLED)).toEqual(step);
});

test('names the remedy if PostgreSQL is not installed', () => {
  expect(nextStep(STATE, [])).toEqual(refusal(/install the package postgresql, or set database-url/));
});
