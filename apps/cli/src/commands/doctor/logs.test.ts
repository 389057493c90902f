import type { Client } from '@skep/contract';
import { MANAGER_LEVEL } from '@skep/model';
import { expect, test } from 'vitest';

import { checkLogLimit } from './logs.ts';

const check = (cluster: object, level: number) =>
  checkLogLimit({
    client: { call: () => Promise.resolve({ ...cluster, items: [{ manager: { level } }] }) } as Client,
  });

test('recommends a log limit only if the cluster has no default and can store one', async () => {
  expect(await check({}, MANAGER_LEVEL)).toMatchObject([{ isHint: true }]);
  expect(await check({}, 6)).toEqual([]);
  expect(await check({ logDriver: { name: 'json-file' } }, MANAGER_LEVEL)).toEqual([]);
});
