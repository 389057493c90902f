import { expect, test } from 'vitest';

import { fakeManager } from '../../testing/fake-manager.ts';

test('a preview whose service is down is not reported as live', async () => {
  const head = { name: 'pr1', branch: 'a', commit: 'a' };
  const item = { ...head, state: 'live', isDegraded: true, error: 'pr1_web: Down, 0 of 1 running.' };
  const { swarm } = await fakeManager({
    'GET /stacks/shop/previews': { settings: null, items: [item] },
    'POST /stacks/shop/previews/pr1/redeploy': { rev: 1, item: { ...head, state: 'deploying' } },
  });
  expect((await swarm('preview ls shop')).stdout).toMatch(/^pr1 .* degraded/m);
  expect(await swarm('preview redeploy shop pr1')).toMatchObject({
    exitCode: 6,
    stderr: expect.stringContaining(`preview pr1 is degraded: ${item.error}`) as string,
  });
});
