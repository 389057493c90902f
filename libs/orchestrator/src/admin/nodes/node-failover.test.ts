import type { NodeStatus } from '@skep/model';
import { expect, test } from 'vitest';

import { TestStore } from '../../testing/test-store.ts';
import { failOverNodes, type FailOverNodesInput } from './node-failover.ts';

const STATUSES: Record<string, Partial<NodeStatus>> = {
  ready: { state: 'ready' },
  cut: { state: 'disconnected' },
  held: { state: 'down', isHeld: true },
  down: { state: 'down' },
  unknown: { state: 'unknown' },
};

function setUp() {
  const store = new TestStore();
  for (const [id, changes] of Object.entries(STATUSES)) {
    const { status } = store.addNode(id);
    store.run((tx) => tx.patch('node', id, { status: { ...status, ...changes, sinceMs: 7 } }));
  }
  return {
    store,
    failOver: (input: FailOverNodesInput) =>
      store
        .run((tx) => failOverNodes(tx, input))
        .map(({ id }) => id)
        .sort(),
    statusOf: (id: string) => store.view.get('node', id)!.status,
  };
}

test('all selects the held and disconnected nodes, and confirms no power-off', () => {
  const { failOver, statusOf } = setUp();
  expect(failOver({ all: true })).toEqual(['cut', 'held']);
  expect(statusOf('held')).toEqual({ ...statusOf('down'), addr: statusOf('held').addr });
  expect(statusOf('cut').state).toBe('down');
  expect(statusOf('cut').sinceMs).not.toBe(7);
  expect(failOver({ all: true })).toEqual([]);
});

test('a power-off ends the hold, and a repeated command changes nothing', () => {
  const { failOver, statusOf } = setUp();
  const nodes = ['down', 'held', 'unknown'];
  expect(failOver({ nodes: [...nodes, 'host-held'], poweredOff: true })).toEqual(nodes);
  expect([...failOver({ nodes }), ...failOver({ nodes, poweredOff: true })]).toEqual([]);
  for (const id of nodes) {
    expect(statusOf(id)).toMatchObject({ state: 'down', isPoweredOff: true });
    expect(statusOf(id).isHeld).toBeUndefined();
  }
});

test.each<[FailOverNodesInput, string]>([
  [{}, 'either name the nodes'],
  [{ nodes: ['held'], all: true }, 'either name the nodes'],
  [{ all: true, poweredOff: true }, 'name each node'],
  [{ nodes: ['held', 'other'] }, 'not found'],
  [{ nodes: ['held', 'ready'] }, 'swarm node drain host-ready'],
  [{ nodes: ['ready'], poweredOff: true }, 'it sends heartbeats'],
  [{ nodes: ['held', 'cut'], poweredOff: true }, 'other nodes reach it'],
])('rejects %j', (input, message) => {
  expect(() => setUp().failOver(input)).toThrow(message);
});
