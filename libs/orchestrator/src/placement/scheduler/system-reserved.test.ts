import type { Service } from '@skep/model';
import { DEFAULT_SYSTEM_RESERVED } from '@skep/model/system-reserved';
import { expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { demandOf, type Demand } from './demand.ts';
import { FILTERS } from './filters.ts';
import { NodeSet } from './node-set.ts';

const GIB = 2 ** 30;
const filter = FILTERS.find(({ name }) => name === 'resources')!;

function setUp(memoryBytes: number) {
  const store = new TestStore();
  store.addNode('n1', {}, { memoryBytes, nanoCpus: 2e9 });
  const nodes = NodeSet.fromStore(store.view);
  nodes.syncCluster({ systemReserved: DEFAULT_SYSTEM_RESERVED });
  const service = { id: 's1', spec: aSpec('web') } as Service;
  const base = demandOf(store.view, service, { spec: service.spec.task });
  return { nodes, info: nodes.get('n1')!, demand: (changes: Partial<Demand>) => ({ ...base, ...changes }) };
}

test.each([
  [4 * GIB, 'memoryBytes', 3.5 * GIB, '512 MiB'],
  [GIB / 2, 'memoryBytes', 0.375 * GIB, '128 MiB'],
  [4 * GIB, 'nanoCpus', 1.75e9, '0.25'],
])('a node with %d bytes accepts %s up to %d, and reports %s as reserved', (capacity, key, max, system) => {
  const { info, demand } = setUp(capacity);
  expect(filter.fits(demand({ [key]: max }), info)).toBe(true);
  expect(filter.fits(demand({ [key]: max + 1 }), info)).toBe(false);
  expect(filter.reason(demand({ [key]: max + 1 }), [info], 1).params).toMatchObject({ system });
});

test('follows changes of the capacity and of the setting', () => {
  const { nodes, info } = setUp(GIB);
  nodes.syncNode('n1', setUp(4 * GIB).info.node);
  expect(info.freeMemoryBytes).toBe(3.5 * GIB);
  nodes.syncCluster({ systemReserved: { nanoCpus: 0, memoryBytes: 0 } });
  expect(info.freeMemoryBytes).toBe(4 * GIB);
});

test('overcommitted CPUs do not block a task that reserves only memory', () => {
  const { nodes, info, demand } = setUp(4 * GIB);
  nodes.place('t1', info, demand({ nanoCpus: 2e9 }));
  expect(filter.fits(demand({ memoryBytes: GIB }), info)).toBe(true);
});
