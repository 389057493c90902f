import { expect, test } from 'vitest';

import { shownRelease } from './shown-release.ts';

const GOOD = { revision: 2, lastGoodRevision: 2, lastGoodCommit: 'good' };

test.each([
  [
    'a failed release whose service was rolled back',
    { revision: 3, hasRolledBackService: true },
    { kind: 'service', revision: 90, state: 'live' },
  ],
  ['a commit that failed to build', {}, { kind: 'stack', state: 'failed' }],
  ['the failed update of a service', {}, { kind: 'service', revision: 2, state: 'failed' }],
] as const)(
  'after %s, the good release is live and does not get that result',
  (_title, stack, deployment) => {
    expect(shownRelease({ ...GOOD, ...stack }, deployment, true)).toEqual({
      revision: 2,
      commit: 'good',
      status: 'live',
      isOwnDeployment: false,
    });
  },
);

test('a release is not live if it never was, or if a service has left it', () => {
  expect(shownRelease({ revision: 1 }, { kind: 'stack', revision: 1, state: 'failed' }, false)).toMatchObject(
    {
      status: 'notLive',
      isOwnDeployment: true,
    },
  );
  const rolledBack = { ...GOOD, hasRolledBackService: true } as const;
  expect([true, false].map((isDrifted) => shownRelease(rolledBack, undefined, isDrifted).status)).toEqual([
    'partlyRolledBack',
    'live',
  ]);
});
