import type { PortConfig, Service } from '@skep/model';
import { expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { demandOf } from './demand.ts';
import { NodeSet } from './node-set.ts';
import { scheduleGroup } from './schedule.ts';

/** Builds nodes h1, h2, ... at 10.0.0.1, 10.0.0.2, ... */
function createNodes(count: number): NodeSet {
  const store = new TestStore();
  for (let number = 1; number <= count; number += 1) {
    const { id, status } = store.addNode(`h${String(number)}`);
    store.run((tx) => tx.patch('node', id, { status: { ...status, addr: `10.0.0.${String(number)}:2377` } }));
  }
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
  const nodes = createNodes(2);
  expect(place(nodes, 'db', ['127.0.0.1'], 3)).toEqual({
    on: ['h1', 'h2'],
    because: 'no suitable node (host-mode port already in use on 2 nodes)',
  });
  expect(place(nodes, 'other', ['127.0.0.2', '::1'], 2).on).toEqual(['h1', 'h2']);
  expect(place(nodes, 'all', [undefined]).on).toEqual([]);
});

test("places a task on the node that has the port's host IP", () => {
  expect(place(createNodes(3), 'web', ['10.0.0.2'], 2)).toEqual({
    on: ['h2'],
    because:
      'no suitable node (host IP of a published port not available on 2 nodes; host-mode port already in use on 1 node)',
  });
});

test('allows any node for an unknown host IP', () => {
  expect(place(createNodes(2), 'web', ['192.0.2.7'], 2).on).toEqual(['h1', 'h2']);
});
