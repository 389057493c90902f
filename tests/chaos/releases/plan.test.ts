import { expect, test } from 'vitest';

import { STEP_NAMES, planReleases } from './plan.ts';

test('a plan has 50 different bad releases and every operation, in an order that depends on the seed', () => {
  const steps = planReleases(1n);
  expect(steps.filter(({ kind }) => kind === 'bad-release')).toHaveLength(50);
  expect(new Set(steps.map(({ name }) => name))).toEqual(new Set(STEP_NAMES));
  expect(planReleases(1n)).toEqual(steps);
  expect(planReleases(2n)).not.toEqual(steps);
});

test('a disturbance follows a release that stays failed', () => {
  const steps = planReleases(1n);
  const disturbed = steps.filter(
    (_step, index) => !/release|rollback/.test(steps[index + 1]?.kind ?? 'release'),
  );
  expect(disturbed.map(({ kind, release }) => `${kind} ${release.failureAction}`)).toEqual(
    Array(10).fill('bad-release pause'),
  );
});

test('selected steps run in the given order', () => {
  const names = ['unhealthy', 'drain', 'unhealthy'];
  expect(planReleases(1n, names).map(({ name }) => name)).toEqual(names);
});
