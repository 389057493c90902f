import { rollbackService, scaleService } from '@skep/orchestrator/features/services/service';
import { describe, expect, test } from 'vitest';

import { StackCluster } from './testing/stack-cluster.ts';

const FILE = `# The shop
services:
  web:
    image: \${WEB}
    environment:
      MODE: blue # the theme
    deploy:
      update_config: { failure_action: "\${ACTION:-pause}" }
  api:
    image: \${API}
`;

const V1 = { WEB: 'web:1', API: 'api:1' };

async function failedRelease(variables: Record<string, string>, source = FILE): Promise<StackCluster> {
  const cluster = new StackCluster();
  await cluster.request({ source: FILE, variables: { ...variables, ...V1 } });
  await cluster.request({ source, variables: { ...V1, WEB: 'crash:2', ...variables } });
  return cluster;
}

const rollBack = (cluster: StackCluster): Promise<void> =>
  cluster.change((tx) => rollbackService(tx, { service: 'shop_web' }));

/** Changes one variable as a client does, and returns the file that it read. */
async function edit(cluster: StackCluster): Promise<string> {
  const { source, variables } = await cluster.source();
  await cluster.request({ source: source.replace('blue', 'green'), variables });
  expect([cluster.result(), cluster.service('web').spec.task.container.env]).toEqual([
    'live',
    ['MODE=green'],
  ]);
  return source;
}

describe('an edit', () => {
  test.each(['pause', 'rollback'])(
    'after a rollback of the only changed service (%s) starts from the good file',
    async (ACTION) => {
      const cluster = await failedRelease({ ACTION });
      if (ACTION === 'pause') {
        await rollBack(cluster);
      }
      expect(await edit(cluster)).toBe(FILE);
      expect(cluster.serving()).toEqual(['api:1', 'web:1']);
    },
  );

  test('keeps a scaling, and the services that the release has updated', async () => {
    const cluster = await failedRelease({ API: 'api:2' });
    await rollBack(cluster);
    await cluster.change((tx) => scaleService(tx, { service: 'shop_web', replicas: 2 }));
    expect(await edit(cluster)).toContain('# the theme');
    expect(cluster.serving()).toEqual(['api:2', 'web:1', 'web:1']);
  });

  test('starts from an export if the file cannot express the rollback', async () => {
    const cluster = await failedRelease(
      { API: 'api:2' },
      FILE.replace('    deploy:', '    command: broken\n    deploy:'),
    );
    await rollBack(cluster);
    expect(await edit(cluster)).not.toContain('broken');
    expect(cluster.serving()).toEqual(['api:2', 'web:1']);
  });

  test('keeps a scaling after a rollback of the stack', async () => {
    const cluster = await failedRelease({});
    await cluster.request({ rollback: true });
    await cluster.change((tx) => scaleService(tx, { service: 'shop_web', replicas: 2 }));
    await edit(cluster);
    expect(cluster.serving()).toEqual(['api:1', 'web:1', 'web:1']);
  });
});

test('the file of a failed release stays as deployed without a rollback, and by its number', async () => {
  const cluster = await failedRelease({});
  expect((await cluster.source()).variables).toMatchObject({ WEB: 'crash:2' });
  await rollBack(cluster);
  expect((await cluster.source(2)).variables).toMatchObject({ WEB: 'crash:2' });
});
