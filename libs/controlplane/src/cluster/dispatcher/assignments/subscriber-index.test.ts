import { describe, expect, test } from 'vitest';

import type { Cluster } from '@skep/model';

import { SampleState, type Step } from '../testing/sample-state.ts';
import { SubscriberIndex } from './subscriber-index.ts';

const HUNDRED = Array.from({ length: 100 }, (_, index) => ({
  nodeId: `n${String(index)}`,
  networkIds: new Set(index < 10 ? ['net1'] : []),
}));

/** Returns the number of nodes that the last step affects. */
function countAffected(...steps: Step[]): number {
  const subscribers = new SubscriberIndex();
  HUNDRED.forEach((node) => {
    subscribers.upsert(node);
  });
  const cluster = new SampleState();
  steps.forEach((step) => {
    cluster.apply(step);
  });
  const last = cluster.changed.at(-1);
  return last === undefined
    ? 0
    : [...subscribers.affectedBy(cluster.view, last.event, last.object.formerNetworkIds ?? [])].length;
}

describe('with 100 nodes, 10 of them on a network', () => {
  // Value 31 of a task: assigned to n2, on all networks; 56: assigned to n3, on none.
  const onNetwork = { kind: 'task', index: 1, value: 31 } as const;
  const alone = { kind: 'task', index: 1, value: 56 } as const;
  const runs = { kind: 'report', index: 1, value: 2 } as const;

  test.each([
    ['the report of a task without networks', 0, [alone, runs]],
    ['a new task without networks', 1, [alone]],
    ['the report of a task on the network', 10, [onNetwork, runs]],
    ['a node with a WireGuard key', 100, [{ kind: 'node', index: 1, value: 32 }]],
    [
      'the next session of a node',
      0,
      [
        { kind: 'node', index: 1, value: 0 },
        { kind: 'node', index: 1, value: 6 },
      ],
    ],
  ] as const)('%s affects %i', (_what, count, steps) => {
    expect(countAffected(...steps)).toBe(count);
  });
});

test.each([{ publishIpv6: false }, { reservedPorts: ['22'] }, { ca: { consoleProxyKey: 'new' } }])(
  'the cluster change %j affects every node',
  (change) => {
    const subscribers = new SubscriberIndex();
    HUNDRED.forEach((node) => {
      subscribers.upsert(node);
    });
    const cluster = new SampleState();
    cluster.apply({ kind: 'cluster', index: 0, value: 0 });
    const old = cluster.view.cluster();
    const event = { ...cluster.changed.at(-1)?.event, old, new: { ...old, ...change } as Cluster };
    expect([
      ...subscribers.affectedBy(cluster.view, event as Parameters<typeof subscribers.affectedBy>[1], []),
    ]).toHaveLength(100);
  },
);
