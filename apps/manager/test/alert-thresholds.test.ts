import { DEFAULT_ALERT_THRESHOLDS } from '@skep/model/defaults';
import { expect, onTestFinished, test } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

test('a patch changes single thresholds, restores defaults with null, and rejects invalid values', async () => {
  const server = await TestApiServer.start(new FakeCluster().first);
  onTestFinished(() => server.stop());
  const patch = async (alertThresholds: unknown) =>
    (await server.local().call('patchCluster', { body: { alertThresholds } })).item.alertThresholds;
  await patch({ cpuPercent: 0, diskPercent: 80 });
  expect(await patch({ cpuPercent: null })).toEqual({ ...DEFAULT_ALERT_THRESHOLDS, diskPercent: 80 });
  await expect(patch({ diskPercent: 0 })).rejects.toThrow('from 10 to 100');
  await expect(patch({ cpu: 50 })).rejects.toMatchObject({ code: 'invalid_argument' });
  expect(await patch(null)).toEqual(DEFAULT_ALERT_THRESHOLDS);
});
