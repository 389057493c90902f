import type { Labels, NodeStatus } from '@skep/model';
import { expect, test } from 'vitest';

import { aSpec } from '../../testing/test-store.ts';
import { VolumeCluster } from '../../testing/volume-cluster.ts';
import { removeNode } from './node.ts';

const ONCE = { 'skep.at-most-once': 'true' };

function setUp(labels: Labels, status: Partial<NodeStatus>) {
  const cluster = new VolumeCluster();
  cluster.deploy(aSpec('billing', { labels }));
  const [node = ''] = cluster.nodesOf('billing');
  cluster.run((tx) => tx.patch('node', node, { status: { state: 'down', addr: '10.1.0.1', ...status } }));
  return { cluster, node };
}

test.each<[NodeStatus['state'], boolean, string]>([
  ['down', false, 'must not run twice (billing); power the host off'],
  ['ready', false, 'swarm node drain'],
  ['disconnected', true, 'is still running'],
])(
  'a forced removal of a %s node with an at-most-once task fails (powered off: %s)',
  (state, poweredOff, text) => {
    const { cluster, node } = setUp(ONCE, { state });
    expect(cluster.errorOf((tx) => removeNode(tx, { node, force: true, poweredOff }))).toContain(text);
  },
);

test.each<[string, Labels, Partial<NodeStatus>, boolean]>([
  ['the request confirms that it is off', ONCE, {}, true],
  ['it is marked as powered off', ONCE, { isPoweredOff: true }, false],
  ['it has left', ONCE, { hasLeft: true }, false],
  ['its tasks may run twice', {}, {}, false],
])('a node is removed if %s', (_title, labels, status, poweredOff) => {
  const { cluster, node } = setUp(labels, status);
  cluster.run((tx) => removeNode(tx, { node, poweredOff }));
  expect(cluster.view.get('node', node)).toBeUndefined();
});
