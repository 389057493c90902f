import type { ServiceSpec } from '@skep/model';
import { updateService } from '@skep/orchestrator/features/services/service';
import { expect, test } from 'vitest';

import { deploy, setUp } from '../../cluster/loops/testing/cluster-helpers.ts';
import { aSpec } from '../../cluster/loops/testing/mini-cluster.ts';
import { toPlanAction } from './plan-builder.ts';

const STOP_FIRST = { order: 'stop-first' } as const;
const NEW_IMAGE = { task: { container: { image: 'v2' } } };

function plan(startFirst: boolean, from: Partial<ServiceSpec>, to: Partial<ServiceSpec>) {
  const cluster = setUp();
  const spec = aSpec('web', 2, { labels: { 'skep.domain': 'a.test' } });
  cluster.run((tx) => tx.patch('cluster', tx.cluster()!.id, { startFirst }));
  const id = deploy(cluster, { ...spec, ...from });
  cluster.pass(30_000);
  return cluster.run((tx) => {
    const before = tx.get('service', id);
    const after = updateService(tx, { service: id, spec: { ...spec, ...to } });
    return toPlanAction(tx, { kind: 'service', op: 'update', id, name: 'web', before, after });
  });
}

test.each(['update', 'rollback'])('shows stop-first in %s only where it is not the default', (phase) => {
  const explicit = { [phase]: STOP_FIRST };
  expect(plan(true, {}, explicit).changes).toEqual([{ path: phase, after: STOP_FIRST }]);
  expect(plan(true, explicit, {}).changes).toEqual([{ path: phase, before: STOP_FIRST }]);
  expect(plan(false, {}, explicit).changes).toEqual([]);
});

test('names the order only if the tasks behind a domain restart', () => {
  expect(plan(true, {}, NEW_IMAGE).effects).toMatchObject([{ code: 'route.start-first' }]);
  expect(plan(false, {}, NEW_IMAGE).effects).toMatchObject([{ code: 'route.stop-first' }]);
  expect(plan(true, {}, { update: STOP_FIRST }).effects).toBeUndefined();
});

test.each(['canary', 'blue-green'])('names the strategy %s instead of the order', (strategy) => {
  const labels = { 'skep.domain': 'a.test', 'skep.update.strategy': strategy };
  expect(plan(true, { labels }, { ...NEW_IMAGE, labels }).effects).toMatchObject([
    { code: `route.${strategy}` },
  ]);
});
