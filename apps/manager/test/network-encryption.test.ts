import { expect, onTestFinished, test } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

test('the default encrypts new networks, the interval has limits, and each rotation is a new generation', async () => {
  const server = await TestApiServer.start(new FakeCluster().first);
  onTestFinished(() => server.stop());
  const client = server.local();
  await client.call('patchCluster', { body: { encryptNetworks: true, networkKeyIntervalMs: 3_600_000 } });
  const { item } = await client.call('createNetwork', { body: { name: 'db' } });
  expect(item.spec.driverOpts).toEqual({ encrypted: 'true' });
  await expect(client.call('patchCluster', { body: { networkKeyIntervalMs: 1000 } })).rejects.toThrow(
    'at least 10 minutes',
  );
  await client.call('rotateNetworkKeys', {});
  expect((await client.call('rotateNetworkKeys', {})).item).toMatchObject({
    networkKeyGeneration: 2,
    networkKeyIntervalMs: 3_600_000,
  });
});
