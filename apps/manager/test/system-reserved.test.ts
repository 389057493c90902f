import { expect, onTestFinished, test } from 'vitest';

import { DEFAULT_SYSTEM_RESERVED } from '@skep/model/system-reserved';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

test('a patch changes single amounts, restores defaults with null, and rejects invalid values', async () => {
  const server = await TestApiServer.start(new FakeCluster().first);
  onTestFinished(() => server.stop());
  const patch = async (systemReserved: unknown) =>
    (await server.local().call('patchCluster', { body: { systemReserved } })).item.systemReserved;
  expect(await patch(null)).toEqual(DEFAULT_SYSTEM_RESERVED);
  await patch({ nanoCpus: 0 });
  expect(await patch({ memoryBytes: 1024 })).toEqual({ nanoCpus: 0, memoryBytes: 1024 });
  await expect(patch({ nanoCpus: -1 })).rejects.toThrow(/systemReserved.nanoCpus.*use 0/);
  for (const invalid of [{ cpus: 1 }, { memoryBytes: '1g' }, true, []]) {
    await expect(patch(invalid)).rejects.toMatchObject({ code: 'invalid_argument' });
  }
});
