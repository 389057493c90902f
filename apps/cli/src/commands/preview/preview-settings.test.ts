import { expect, test } from 'vitest';

import { toPatch, type SettingFlags } from './preview-settings.ts';

const scrub = { service: 'db', command: 'scrub.sh' };
const STORED = { variableNames: ['A'], seed: { stack: 'shop', scrub } };

test.each<[SettingFlags, object]>([
  [{}, {}],
  [
    { max: '3', expireAfter: '2d', sleepAfter: '0', into: 'qa' },
    { maxCount: 3, expireAfterMs: 172_800_000, sleepAfterMs: 0, project: 'qa' },
  ],
  [
    { token: false, baseBranch: false, branch: false, path: false, basicAuth: false, seed: false },
    { token: null, baseBranch: null, branches: [], paths: null, basicAuth: null, seed: null },
  ],
  [{ env: ['B=x=y'], envRm: ['A'] }, { variableChanges: { A: null, B: 'x=y' } }],
  [{ seed: 'staging' }, { seed: { stack: 'staging', scrub } }],
  [{ scrubService: 'web' }, { seed: { stack: 'shop', scrub: { ...scrub, service: 'web' } } }],
  [
    { scrub: false, seedVolume: ['data'] },
    { seed: { stack: 'shop', volumes: ['data'], isUnscrubbed: true } },
  ],
  [
    { scrubDump: 'a', scrubLoad: 'b' },
    { seed: { stack: 'shop', scrub: { ...scrub, dump: 'a', load: 'b' } } },
  ],
])('%j changes only %j', (flags, patch) => {
  expect(toPatch(flags, STORED)).toEqual(patch);
});

test('--no-scrub applies only to the stack that it was given for', () => {
  const stored = { variableNames: [], seed: { stack: 'demo', isUnscrubbed: true as const } };
  expect(toPatch({ seedVolume: ['data'] }, stored).seed).toMatchObject({ isUnscrubbed: true });
  expect(toPatch({ seed: 'shop' }, stored).seed).toEqual({ stack: 'shop' });
});

test.each<[SettingFlags, RegExp]>([
  [{ scrub: 'x', scrubService: 'db' }, /require --seed/],
  [{ seed: 'shop', scrub: 'x' }, /require each other/],
  [{ envRm: ['A'] }, /no variable A/],
  [{ token: false, tokenFile: 'token.txt' }, /conflicts/],
])('rejects %j', (flags, message) => {
  expect(() => toPatch(flags, null)).toThrow(message);
});
