import { expect, test } from 'vitest';

import { updateCluster } from '../../admin/cluster/cluster.ts';
import { updateNode } from '../../admin/nodes/node.ts';
import { requireCluster } from '../../core/commands/resolve.ts';
import { TestStore } from '../../testing/test-store.ts';
import { createNetwork } from '../networks/network.ts';

const env = { newId: (): string => 'n'.repeat(25) };

test.each(['host', 'bridge', 'none', 'default', 'Host', 'BRIDGE'])(
  'a cluster network cannot be named %s',
  (name) => {
    expect(() => new TestStore().run((tx) => createNetwork(tx, { name }, env))).toThrow(
      `${name} is a predefined network`,
    );
  },
);

test.each(['a\nb', 'a\u001b[2J', 'a\u009b', 'a\u202e'])('rejects %j as a cluster or node name', (name) => {
  const cluster = new TestStore();
  cluster.addNode('n1');
  expect(() =>
    cluster.run((tx) => updateCluster(tx, { spec: { ...requireCluster(tx).spec, name } })),
  ).toThrow('control characters');
  expect(() =>
    cluster.run((tx) => updateNode(tx, { node: 'n1', spec: { ...tx.get('node', 'n1')!.spec, name } })),
  ).toThrow('control characters');
});
