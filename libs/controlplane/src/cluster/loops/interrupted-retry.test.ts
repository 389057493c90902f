import { createService, updateService } from '@skep/orchestrator/features/services/service';
import { expect, test } from 'vitest';

import { setUp } from './testing/cluster-helpers.ts';
import { aSpec } from './testing/mini-cluster.ts';

test('an update that continues on failure returns to a slot whose retry was evicted', () => {
  const cluster = setUp(2);
  const spec = aSpec('web', 1, { mode: { type: 'global' } });
  const { id } = cluster.run((tx) => createService(tx, spec, cluster));
  const images = () => cluster.running(id).map((task) => task.spec.container.image);
  cluster.until(() => images().length === 2);

  cluster.images.set('flaky', { endsAs: 'failed' });
  const update = {
    order: 'start-first',
    failureAction: 'continue',
    monitorNs: 60e9,
    parallelism: 0,
  } as const;
  const task = { container: { image: 'flaky' } };
  cluster.run((tx) => updateService(tx, { service: id, spec: { ...spec, task, update } }));
  cluster.until(() => cluster.tasks(id).filter(({ loop }) => loop !== undefined).length === 2);
  cluster.images.delete('flaky');
  cluster.until(() => images().length === 4);

  cluster.patchNode('n1', { availability: 'drain' });
  cluster.until(() => images().length === 2);
  cluster.patchNode('n1', { availability: 'active' });
  cluster.pass(300_000);
  expect(images()).toEqual(['flaky', 'flaky']);
  expect(cluster.store.view().get('service', id)?.updateStatus?.state).toBe('completed');
});
