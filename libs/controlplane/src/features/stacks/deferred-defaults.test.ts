import { restartService, scaleService, updateService } from '@skep/orchestrator/features/services/service';
import { expect, test } from 'vitest';

import { StackCluster } from './testing/stack-cluster.ts';

const fileOf = (image: string) => ({ services: { web: { image } } });

/** Returns a cluster whose service was last deployed before the upgrade. */
async function upgradedCluster() {
  const cluster = new StackCluster();
  await cluster.deploy(fileOf('web:1'));
  await cluster.deploy(fileOf('web:2'));
  expect(cluster.service('web').hasSafeDefaults).toBe(true);
  await cluster.change((tx) =>
    tx.patch('service', cluster.service('web').id, { hasSafeDefaults: undefined }),
  );
  return cluster;
}

test.each(['web:2', 'web:3'])(
  'the next deploy, of %s, applies the defaults and names them once',
  async (image) => {
    const cluster = await upgradedCluster();
    const effects = async () =>
      (await cluster.deploy(fileOf(image))).plan.actions.flatMap((action) => action.effects ?? []);
    expect((await effects()).map(({ code }) => code)).toContain('safeDefault.metadata');
    expect(cluster.service('web').hasSafeDefaults).toBe(true);
    expect(await effects()).toEqual([]);
  },
);

test('a deploy of the unchanged file restarts no task', async () => {
  const cluster = await upgradedCluster();
  await cluster.deploy(fileOf('web:2'));
  expect(cluster.started('web')).toEqual(['web:1', 'web:2']);
  expect(cluster.result()).toBe('live');
});

test('a scale, a restart and a rollback leave the defaults deferred', async () => {
  const cluster = await upgradedCluster();
  const service = 'shop_web';
  await cluster.change((tx) => scaleService(tx, { service, replicas: 2 }));
  await cluster.change((tx) => restartService(tx, { service }));
  const spec = { ...cluster.service('web').spec, mode: { type: 'replicated', replicas: 3 } } as const;
  await cluster.change((tx) => updateService(tx, { service, spec, origin: 'edit' }));
  await cluster.request({ revision: 1 });
  expect(cluster.service('web').spec.task.container.image).toBe('web:1');
  expect(cluster.service('web').hasSafeDefaults).toBeUndefined();
});
