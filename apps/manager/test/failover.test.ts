import { expect, onTestFinished, test } from 'vitest';

import { failoverSettingsOf } from '@skep/model';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

test('a patch changes single failover settings, restores defaults with null, and rejects invalid values', async () => {
  const server = await TestApiServer.start(new FakeCluster().first);
  onTestFinished(() => server.stop());
  const patch = async (failover: unknown) =>
    (await server.local().call('patchCluster', { body: { failover } })).item;
  const upgraded = failoverSettingsOf(undefined);
  const changes = { holdTimeoutMs: 0, adoptionWindowMs: 5 };
  expect((await patch(changes)).failoverOverrides).toEqual(changes);
  expect((await patch({ adoptionWindowMs: null })).failover).toEqual({ ...upgraded, holdTimeoutMs: 0 });
  expect((await patch(undefined)).failover?.holdTimeoutMs).toBe(0);
  await expect(patch({ holdTimeoutMs: 1e9 })).rejects.toThrow('at most 24 hours');
  await expect(patch({ hold: 1 })).rejects.toMatchObject({ code: 'invalid_argument' });
  await expect(patch(false)).rejects.toMatchObject({ code: 'invalid_argument' });
  expect((await patch(null)).failover).toEqual({ ...upgraded, networkVolumes: false });
});
