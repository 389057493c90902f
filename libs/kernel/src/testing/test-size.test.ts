import { afterEach, expect, test, vi } from 'vitest';

import { isFirstTier, testSize } from './test-size.ts';

afterEach(() => {
  vi.unstubAllEnvs();
});

test.each([
  [undefined, 10],
  ['0', 10],
  ['1', 60],
])('SKEP_SOAK=%s selects size %d', (value, expected) => {
  vi.stubEnv('SKEP_SOAK', value);
  expect(testSize({ gate: 10, soak: 60 })).toBe(expected);
});

test.each([undefined, 'check', 'test', 'full', 'soak'])('only npm test is the first tier: %s', (tier) => {
  vi.stubEnv('SKEP_TEST_TIER', tier);
  expect(isFirstTier()).toBe(tier === 'test');
});
