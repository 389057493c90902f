import { expect, test } from 'vitest';

import { readBundle } from '../../../cluster/ca/read-bundle.ts';
import { createInternalCa, issueInternal } from './internal-ca.ts';

const NOW = Date.UTC(2030, 0, 1);
const DAY = 86_400_000;

test('accepts a certificate only during its validity, also for a host that is too long for a common name', async () => {
  const host = `*.${'a'.repeat(63)}.internal`;
  const issued = await issueInternal(await createInternalCa('cluster', NOW), host, NOW);
  expect(readBundle(issued, NOW)).toMatchObject({ hosts: [host], issuer: 'Skep Internal CA cluster' });
  expect(() => readBundle(issued, NOW + 90 * DAY)).toThrow('expired at 2030-04-01');
  expect(() => readBundle(issued, NOW - DAY)).toThrow('is not valid before 2029-12-31');
});
