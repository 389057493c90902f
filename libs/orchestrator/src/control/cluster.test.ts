import { expect, test } from 'vitest';

import { TestStore } from '../testing/test-store.ts';
import { requireCluster, updateCluster } from './cluster.ts';

test('rejects a change of deployer permissions while a manager is too old', () => {
  const store = new TestStore();
  const manager = { raftId: 1, addr: '10.1.0.1:2377', reachability: 'reachable', isLeader: false } as const;
  store.addNode('m1', { role: 'manager' });
  store.run((tx) => tx.patch('node', 'm1', { manager: { ...manager, level: 3 } }));
  const { spec } = requireCluster(store.view);
  const errorOf = (deployerRights?: readonly 'host.paths'[]): string =>
    store.errorOf((tx) => updateCluster(tx, { spec, deployerRights }));
  expect(errorOf(['host.paths'])).toMatch(
    /^failed_precondition: host permissions for deployers .*: upgrade host-m1/,
  );
  expect(errorOf()).toBe('not refused');
  store.run((tx) => tx.patch('node', 'm1', { manager: { ...manager, level: 4 } }));
  expect(errorOf(['host.paths'])).toBe('not refused');
});

test('merges failover settings, which need current managers', () => {
  const store = new TestStore();
  const { spec } = requireCluster(store.view);
  const update = (failover?: object): unknown =>
    store.run((tx) => updateCluster(tx, { spec, failover })).failover;
  update({ holdTimeoutMs: 0 });
  update({ networkVolumes: false, holdTimeoutMs: undefined });
  store.addNode('m1', { role: 'manager' });
  const manager = { raftId: 1, addr: '10.1.0.1:2377', reachability: 'reachable', isLeader: false } as const;
  store.run((tx) => tx.patch('node', 'm1', { manager: { ...manager, level: 7 } }));
  expect(() => update({ holdTimeoutMs: 1 })).toThrow('upgrade host-m1');
  expect(update()).toEqual({ holdTimeoutMs: 0, networkVolumes: false });
});
