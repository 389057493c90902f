import { expect, test } from 'vitest';

import type { Client } from '@skep/contract';

import { checkMasking } from './access.ts';

const check = (cluster: object) =>
  checkMasking({ client: { call: () => Promise.resolve(cluster) } as Client });

test('doctor recommends masking only when it is disabled', async () => {
  const text = expect.stringContaining('swarm update --mask-sensitive-values=true') as string;
  expect(await check({})).toEqual([{ isOk: true, isHint: true, text }]);
  expect(await check({ maskSensitiveValues: true })).toEqual([]);
});
