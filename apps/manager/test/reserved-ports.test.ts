import { expect, onTestFinished, test } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

test('a patch replaces the reserved ports, keeps them if absent, and rejects invalid entries', async () => {
  const server = await TestApiServer.start(new FakeCluster().first);
  onTestFinished(() => server.stop());
  const patch = async (body: Record<string, unknown>) =>
    (await server.local().call('patchCluster', { body })).item;
  await patch({ reservedPorts: ['22', '9100-9110/tcp', '22'] });
  expect(await patch({ portTakeoverDelayMs: 0 })).toMatchObject({
    reservedPorts: ['22', '9100-9110/tcp'],
    portTakeoverDelayMs: 0,
  });
  for (const entry of ['', '0', '65536', '20-10', '22/icmp', 'ssh', '22,23']) {
    await expect(patch({ reservedPorts: ['22', entry] })).rejects.toMatchObject({
      fields: [{ path: 'reservedPorts[1]' }],
    });
  }
  await expect(patch({ portTakeoverDelayMs: 3_600_001 })).rejects.toThrow('at most 1 hour');
  expect((await patch({ reservedPorts: [] })).reservedPorts).toEqual([]);
});
