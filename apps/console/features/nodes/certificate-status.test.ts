import { expect, test } from 'vitest';

import { certificateStatus } from './certificate-status.ts';

test.each([
  [0, 'good'],
  [75, 'good'],
  [76, 'late'],
  [99, 'late'],
  [100, 'ended'],
])('after %i%% of its lifetime a certificate is %s', (nowMs, life) => {
  expect(certificateStatus({ issuedAtMs: 0, expiresAtMs: 100 }, nowMs)).toBe(life);
});
