import { MANAGER_LEVEL } from '@skep/model';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import { expect, onTestFinished, test } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

test('a rotation shows both roots and the progress of each node, but no key', async () => {
  const cluster = new FakeCluster();
  const server = await TestApiServer.start(cluster.first);
  onTestFinished(() => server.stop());
  cluster.commit((tx) => {
    tx.patch('cluster', cluster.clusterId, {
      ca: { ...requireCluster(tx).ca, historyKey: 'CANARY', channelKey: 'CANARY', consoleProxyKey: 'CANARY' },
    });
    for (const { id, manager } of tx.list('node')) {
      tx.patch('node', id, {
        description: undefined,
        manager: manager && { ...manager, level: MANAGER_LEVEL },
      });
    }
  });
  const client = server.local();

  const status = await client.call('rotateCa', { body: {} });

  expect(status.rotation).toMatchObject({ phase: 'trust', from: status.root, nodes: [{ state: 'pending' }] });
  expect(status.rotation?.to.certificatePem).toContain('BEGIN CERTIFICATE');
  expect(JSON.stringify([status, await client.call('getCluster')])).not.toMatch(/CANARY|PRIVATE KEY/);
  const { rotation } = await client.call('cancelCaRotation');
  expect(rotation).toMatchObject({ phase: 'retire', isCancelled: true, to: status.root });
  await expect(client.call('resumeCaRotation')).rejects.toThrow('can no longer be resumed');
});
