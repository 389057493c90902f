import { expect, test } from 'vitest';

import { Scenario } from './testing/scenario.ts';

const driver = { name: 'local', options: { type: 'nfs', o: 'addr=10.9.0.1', device: ':/data' } };
const NFS = { type: 'volume', source: 'data', target: '/data', volume: { driver } } as const;

test('the lost writer of a network volume keeps running if its replacement was only prepared', () => {
  const scenario = Scenario.running(1, { task: { container: { image: 'good:1', mounts: [NFS] } } });
  const { cluster } = scenario;
  const writer = scenario.untilTask('good:1', 'running');
  cluster.run((tx) => tx.patch('cluster', 'cluster', { failover: { networkVolumes: false } }));
  cluster.patchNode(writer.nodeId, { availability: 'pause' });
  cluster.stepMs = 10_000;
  scenario.release('good:2');
  scenario.cutOff(writer.nodeId);
  cluster.pass(30_000);
  expect([scenario.containerIds, scenario.isStopped(writer)]).toEqual([[writer.id], false]);

  scenario.resume(writer.nodeId);
  expect([scenario.updateState, scenario.images]).toEqual(['completed', ['good:2']]);
});
