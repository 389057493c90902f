import { expect, test } from 'vitest';

import { isRenewalDue, validityProblem } from './certificate-validity.ts';

test.each([
  [9000, true, 'the node certificate is not valid before 1970-01-01T00:00:10Z'],
  [10_000, false, undefined],
  [16_000, true, undefined],
  [21_000, true, 'the node certificate expired at 1970-01-01T00:00:20Z'],
])('a certificate for 10 s to 20 s, at %d ms', (nowMs, isDue, problem) => {
  const validity = { fromMs: 10_000, toMs: 20_000 };
  expect(isRenewalDue(validity, nowMs)).toBe(isDue);
  expect(validityProblem(validity, nowMs)?.split(',')[0]).toBe(problem);
});
