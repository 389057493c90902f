import { expect, onTestFinished, test } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

test('the history retention is at least a day, or 0', async () => {
  const server = await TestApiServer.start(new FakeCluster().first);
  onTestFinished(() => server.stop());
  const patch = async (historyRetentionMs: number) =>
    (await server.local().call('patchCluster', { body: { historyRetentionMs } })).item.historyRetentionMs;
  expect([await patch(86_400_000), await patch(0)]).toEqual([86_400_000, 0]);
  await expect(patch(90)).rejects.toThrow('at least 1 day');
  await expect(patch(-1)).rejects.toThrow('at least 1 day');
});
