import { expect, onTestFinished, test } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

test('a patch changes only the release defaults that it names', async () => {
  const server = await TestApiServer.start(new FakeCluster().first);
  onTestFinished(() => server.stop());
  const patch = async (body: Record<string, unknown>) =>
    (await server.local().call('patchCluster', { body })).item;
  const all = { portReadiness: true, startFirst: true, pinDigests: true };
  await patch(all);
  expect(await patch({ startFirst: false })).toMatchObject({ ...all, startFirst: false });
  await expect(patch({ pinDigests: 'yes' })).rejects.toMatchObject({ fields: [{ path: 'pinDigests' }] });
});
