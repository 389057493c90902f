import { expect, test } from 'vitest';

import type { Client } from '@skep/contract';

import { checkReleaseDefaults } from './release-defaults.ts';

const check = (cluster: object) =>
  checkReleaseDefaults({ client: { call: (_operation: string) => Promise.resolve(cluster) } as Client });

test('each hint ends with either choice', async () => {
  expect(await check({})).toHaveLength(3);
  const findings = await check({ portReadiness: false, pinDigests: true });
  expect(findings).toMatchObject([{ isOk: true, isHint: true }]);
  expect(findings[0]?.text).toContain('--start-first=true');
});
