import type { Service, Task } from '@skep/model';
import { expect, test } from 'vitest';

import { compileConstraint } from '../../core/tasks/node-fitness.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';
import { demandOf, type Demand } from './demand.ts';
import { NodeSet } from './node-set.ts';
import { scheduleGroup } from './schedule.ts';

function demand(changes: Partial<Demand>): Demand {
  const service = { id: 's1', spec: aSpec('web') } as Service;
  const task = { spec: service.spec.task } as Task;
  return { ...demandOf(new TestStore().view, service, task), ...changes };
}

function threeNodes(): NodeSet {
  const store = new TestStore();
  store.configure({ systemReserved: { nanoCpus: 0, memoryBytes: 0 } });
  store.addNode('n1', { labels: { disk: 'ssd' } }, { memoryBytes: 2 ** 30, nanoCpus: 1e9 });
  store.addNode('n2', {}, { memoryBytes: 2 ** 29, nanoCpus: 2e9 });
  store.addNode('n3', { availability: 'drain' });
  return NodeSet.fromStore(store.view);
}

test.each<[string, Partial<Demand>, string, object]>([
  [
    'memory',
    { memoryBytes: 2 ** 31 },
    'no suitable node (insufficient resources on 2 nodes; 1 node not available for new tasks)',
    { code: 'sched.resources', params: { res: 'memory', need: '2 GiB', max: '1 GiB', node: 'host-n1' } },
  ],
  [
    'CPU',
    { nanoCpus: 8e9 },
    'no suitable node (insufficient resources on 2 nodes; 1 node not available for new tasks)',
    { code: 'sched.resources', params: { res: 'CPU', need: '8', max: '2', node: 'host-n2' } },
  ],
  [
    'GPU',
    { generic: [{ kind: 'gpu', value: 1 }] },
    'no suitable node (insufficient resources on 2 nodes; 1 node not available for new tasks)',
    { code: 'sched.resources', params: { res: 'gpu', need: '1', max: '0', node: 'host-n1' } },
  ],
  [
    'constraint',
    {
      constraints: [compileConstraint({ key: 'node.labels.disk', operator: '==', value: 'nvme' })],
      constraintTexts: ['node.labels.disk==nvme'],
    },
    'no suitable node (scheduling constraints not satisfied on 2 nodes; 1 node not available for new tasks)',
    { code: 'sched.constraint', params: { constraint: 'node.labels.disk==nvme' } },
  ],
  [
    'constraint and memory',
    {
      memoryBytes: 2 ** 30 - 1,
      constraints: [compileConstraint({ key: 'node.labels.disk', operator: '!=', value: 'ssd' })],
      constraintTexts: ['node.labels.disk!=ssd'],
    },
    'no suitable node (1 node not available for new tasks; insufficient resources on 1 node; scheduling constraints not satisfied on 1 node)',
    { code: 'sched.resources' },
  ],
  [
    'encryption, ahead of a constraint that rules out the other node',
    {
      encryptedNetwork: 'secret',
      constraints: [compileConstraint({ key: 'node.labels.disk', operator: '!=', value: 'ssd' })],
    },
    'no suitable node (1 node not available for new tasks; scheduling constraints not satisfied on 1 node; network encryption not available on 1 node)',
    { code: 'sched.encryption', params: { net: 'secret' } },
  ],
  [
    'platform',
    { platforms: [{ os: 'linux', architecture: 'arm64' }] },
    'no suitable node (unsupported platform on 2 nodes; 1 node not available for new tasks)',
    { code: 'sched.platform', params: { platform: 'linux/x86_64', n: '2', m: '3' } },
  ],
  [
    'plugin',
    { volumeDrivers: ['nfs'] },
    'no suitable node (missing plugin on 2 nodes; 1 node not available for new tasks)',
    { code: 'sched.plugin', params: { plugin: 'nfs' } },
  ],
])('explains a rejection by %s', (_name, changes, text, reason) => {
  const { explanation } = scheduleGroup(threeNodes(), demand(changes), ['t'], 0);
  expect(explanation?.text).toBe(text);
  expect(explanation?.reason).toMatchObject(reason);
});

test("explains limits that the group's own placements reach", () => {
  const full = scheduleGroup(threeNodes(), demand({ maxReplicasPerNode: 1 }), ['a', 'b', 'c'], 0);
  expect(full.unplaced).toEqual(['c']);
  expect(full.explanation?.text).toBe(
    'no suitable node (max replicas per node limit exceed; 1 node not available for new tasks)',
  );
  const ports = scheduleGroup(threeNodes(), demand({ hostPorts: ['tcp/80'] }), ['a', 'b', 'c'], 0);
  expect(ports.explanation).toMatchObject({
    text: 'no suitable node (host-mode port already in use on 2 nodes; 1 node not available for new tasks)',
    reason: { code: 'sched.port', params: { port: '80', service: 's1' } },
  });
});

test('matches the image architecture amd64 with the node architecture x86_64', () => {
  const platforms = [{ os: 'linux', architecture: 'amd64' }];
  expect(scheduleGroup(threeNodes(), demand({ platforms }), ['t'], 0).placed).toHaveLength(1);
});

test('ranks a node last while the service has recently failed on it', () => {
  const store = new TestStore();
  store.addNode('n1');
  store.addNode('n2');
  const nodes = NodeSet.fromStore(store.view);
  for (let i = 0; i < 5; i += 1) {
    nodes.get('n1')?.recordFailures('s1', 1000 + i, 1);
  }
  const place = (id: string, nowMs: number) =>
    scheduleGroup(nodes, demand({}), [id], nowMs).placed[0]?.nodeId;
  expect([place('a', 2000), place('b', 2000)]).toEqual(['n2', 'n2']);
  expect(place('c', 2000 + 5 * 60_000)).toBe('n1');
});

test('reports no suitable node for an empty cluster', () => {
  expect(scheduleGroup(new NodeSet(), demand({}), ['t'], 0).explanation?.text).toBe('no suitable node');
});
