import { expect, test } from 'vitest';

import { SESSION_LEVEL_LABEL, type PortConfig, type Service } from '@skep/model';

import { TestStore, aSpec } from '../testing/test-store.ts';
import { demandOf } from './demand.ts';
import { NodeSet } from './node-set.ts';
import { scheduleGroup } from './schedule.ts';

/** Builds nodes h1, h2, ... at 10.0.0.1, 10.0.0.2, ... Session level 0 omits the label, as old agents do. */
function nodesWithLevels(...levels: number[]): NodeSet {
  const store = new TestStore();
  levels.forEach((level, index) => {
    const number = String(index + 1);
    const { description, status } = store.addNode(`h${number}`);
    const labels = level === 0 ? {} : { [SESSION_LEVEL_LABEL]: String(level) };
    store.run((tx) =>
      tx.patch('node', `h${number}`, {
        status: { ...status, addr: `10.0.0.${number}:2377` },
        description: { ...description!, engine: { version: '1', labels } },
      }),
    );
  });
  return NodeSet.fromStore(store.view);
}

/** Schedules `count` tasks that publish port 80 on `addresses`. Returns their nodes and any explanation. */
function place(nodes: NodeSet, id: string, addresses: readonly (string | undefined)[], count = 1) {
  const ports = addresses.map((hostIp): PortConfig => {
    const port = { protocol: 'tcp', targetPort: 80, publishedPort: 80, publishMode: 'host' } as const;
    return hostIp === undefined ? port : { ...port, hostIp };
  });
  const spec = aSpec(id, { endpoint: { ports } });
  const demand = demandOf(new TestStore().view, { id, spec } as Service, { spec: spec.task });
  const ids = Array.from({ length: count }, (_value, index) => `${id}.${String(index)}`);
  const { placed, explanation } = scheduleGroup(nodes, demand, ids, 0);
  return { on: placed.map(({ nodeId }) => nodeId).sort(), because: explanation?.text };
}

test('places one task per node for a port on a loopback address', () => {
  const nodes = nodesWithLevels(9, 9);
  expect(place(nodes, 'db', ['127.0.0.1'], 3)).toEqual({
    on: ['h1', 'h2'],
    because: 'no suitable node (host-mode port already in use on 2 nodes)',
  });
  expect(place(nodes, 'other', ['127.0.0.2', '::1'], 2).on).toEqual(['h1', 'h2']);
  expect(place(nodes, 'all', [undefined]).on).toEqual([]);
});

test("places a task on the node that has the port's host IP", () => {
  expect(place(nodesWithLevels(5, 5, 5), 'web', ['10.0.0.2'], 2)).toEqual({
    on: ['h2'],
    because:
      'no suitable node (host IP of a published port not available on 2 nodes; host-mode port already in use on 1 node)',
  });
});

test('allows any node for an unknown host IP', () => {
  expect(place(nodesWithLevels(5, 5), 'web', ['192.0.2.7'], 2).on).toEqual(['h1', 'h2']);
});

test('skips agents that do not support host IPs', () => {
  expect(place(nodesWithLevels(4, 5, 0), 'db', ['127.0.0.1'], 2)).toEqual({
    on: ['h2'],
    because:
      'no suitable node (newer Skep version required on 2 nodes; host-mode port already in use on 1 node)',
  });
});

test('does not blame the constraints if the node that meets them is too old', () => {
  const port = { protocol: 'tcp', targetPort: 80, publishMode: 'host', hostIp: '127.0.0.1' } as const;
  const reasonOn = (nodeId: string) => {
    const task = { container: { image: 'app' }, placement: { constraints: [`node.id==${nodeId}`] } };
    const spec = aSpec('db', { task, endpoint: { ports: [port] } });
    const demand = demandOf(new TestStore().view, { id: 'db', spec } as Service, { spec: spec.task });
    return scheduleGroup(nodesWithLevels(5, 4, 5), demand, ['db.1'], 0).explanation?.reason.code;
  };
  expect([reasonOn('h2'), reasonOn('h9')]).toEqual(['sched.version', 'sched.constraint']);
});

test('skips agents that do not support tmpfs options', () => {
  const mounts = [{ type: 'tmpfs' as const, target: '/a', tmpfs: { options: ['exec'] } }];
  const spec = { ...aSpec('web'), task: { container: { image: 'web', mounts } } };
  const demand = demandOf(new TestStore().view, { id: 'web', spec } as Service, { spec: spec.task });
  const { placed } = scheduleGroup(nodesWithLevels(8, 9), demand, ['web.1', 'web.2'], 0);
  expect(placed.map(({ nodeId }) => nodeId)).toEqual(['h2', 'h2']);
});

test.each([
  { hostAccess: { appArmorProfile: 'web' } },
  { hostAccess: { systemPaths: 'unconfined' as const } },
  { imageMounts: [{ image: 'a', target: '/a' }] },
])('skips agents that do not support %j', (settings) => {
  const spec: Service['spec'] = { ...aSpec('web'), task: { container: { image: 'web', ...settings } } };
  const demand = demandOf(new TestStore().view, { id: 'web', spec } as Service, { spec: spec.task });
  const { placed } = scheduleGroup(nodesWithLevels(8, 9), demand, ['web.1', 'web.2'], 0);
  expect(placed.map(({ nodeId }) => nodeId)).toEqual(['h2', 'h2']);
});
