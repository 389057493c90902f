import { expect, test } from 'vitest';

import { requireCluster } from '../../core/commands/resolve.ts';
import { TestStore } from '../../testing/test-store.ts';
import { updateCluster } from './cluster.ts';

test('merges failover settings', () => {
  const store = new TestStore();
  const { spec } = requireCluster(store.view);
  const update = (failover?: object): unknown =>
    store.run((tx) => updateCluster(tx, { spec, failover })).failover;
  update({ holdTimeoutMs: 0 });
  update({ networkVolumes: false, holdTimeoutMs: undefined });

  expect(update()).toEqual({ holdTimeoutMs: 0, networkVolumes: false });
});
