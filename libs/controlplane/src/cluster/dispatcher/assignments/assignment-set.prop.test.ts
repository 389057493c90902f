import assert from 'node:assert';

import { decodeCbor, encodeCbor } from '@skep/kernel';
import { SESSION_LEVEL, SESSION_LEVEL_MIN, type Task } from '@skep/model';
import { forPreviousAgent, isPreviousRelease } from '@skep/wire';
import fc from 'fast-check';
import { expect, test } from 'vitest';

import { PublishedState } from '../testing/published-state.ts';
import { SampleState, NODES, type Step } from '../testing/sample-state.ts';
import { AssignmentSet } from './assignment-set.ts';

const step: fc.Arbitrary<Step> = fc.record({
  kind: fc.constantFrom(
    'task',
    'task',
    'report',
    'report',
    'network',
    'node',
    'secret',
    'service',
    'attachment',
    'certificate',
    'cluster',
    'project',
  ),
  index: fc.nat(5),
  value: fc.nat(63),
  isGone: fc.boolean(),
});

/** Tasks are reduced to the fields that an agent acts on. */
function comparable(entries: Iterable<readonly [string, unknown]>): Map<string, unknown> {
  return new Map(
    Array.from(entries, ([key, value]) => {
      const { desiredState, networks, nodeId, spec } = value as Task;
      return [
        key,
        key.startsWith('task:') ? { desiredState, networks, nodeId, container: spec.container } : value,
      ];
    }),
  );
}

const round = fc.record({
  steps: fc.array(step, { minLength: 1, maxLength: 6 }),
  sessions: fc.constantFrom('stay', 'stay', 'stay', 'reconnect', 'failover'),
});

/** The other nodes have the current level. */
const levels = fc.array(fc.constantFrom(SESSION_LEVEL, SESSION_LEVEL_MIN), { maxLength: NODES.length });

test('incremental and resumed updates converge on the complete assignment set', () => {
  let resumed = 0;
  fc.assert(
    fc.property(fc.array(round, { maxLength: 12, size: 'max' }), levels, (rounds, nodeLevels) => {
      const cluster = new PublishedState();
      let receivers = NODES.map((nodeId, index) => cluster.connect(nodeId, nodeLevels[index]));
      for (const { steps, sessions } of rounds) {
        if (sessions === 'failover') {
          cluster.publisher.rebuild();
          // The first node reaches the new leader before the changes.
          cluster.connect('early');
          cluster.pass(10);
        }
        for (const next of steps) {
          // A task never changes its node, which its value selects.
          const value = next.kind === 'task' ? next.value - (next.value % 3) + (next.index % 3) : next.value;
          try {
            cluster.apply({ ...next, value });
          } catch (error) {
            expect(String(error)).toContain('is now in use');
          }
        }
        receivers = sessions === 'stay' ? receivers : receivers.map((each) => cluster.reconnect(each));
        cluster.pass(1000);
        for (const { session, level, held, updates } of receivers) {
          const fresh = cluster
            .assignmentsOf(session.nodeId)
            .map((change) => (isPreviousRelease(level) ? forPreviousAgent(change) : change))
            .map(
              (change) =>
                [
                  `${change.kind}:${change.id}`,
                  'value' in change && decodeCbor(encodeCbor(change.value)),
                ] as const,
            );
          assert.deepStrictEqual(comparable(held), comparable(fresh));
          const count = updates.splice(0).filter(({ retained }) => retained !== undefined).length;
          resumed += count;
        }
      }
    }),
    { numRuns: 100 },
  );
  expect(resumed).toBeGreaterThan(100);
});

test('a node gets secrets only of its own live tasks', () => {
  const cluster = new SampleState();
  cluster.apply({ kind: 'secret', index: 1, value: 7 });
  cluster.apply({ kind: 'secret', index: 0, value: 7 });
  // value 1: on n2, assigned, uses secret1.
  cluster.apply({ kind: 'task', index: 1, value: 1 });
  const secretsOf = (nodeId: string): string[] =>
    cluster
      .assignmentsOf(nodeId)
      .filter(({ kind }) => kind === 'secret')
      .map(({ id }) => id);
  expect(secretsOf('n2')).toEqual(['secret1']);
  expect(secretsOf('n1')).toEqual([]);
});

test('only nodes that run the proxy get certificates, and only while a domain exists', () => {
  const cluster = new SampleState();
  const keysOf = (nodeId: string): number =>
    cluster.assignmentsOf(nodeId).filter(({ kind }) => kind === 'certificate').length;
  // n1 has the label that the cluster's settings select.
  [0, 1].forEach((index) => cluster.apply({ kind: 'node', index, value: index }));
  cluster.apply({ kind: 'cluster', index: 0, value: 0, isGone: true });
  cluster.apply({ kind: 'certificate', index: 0, value: 1 });
  expect(keysOf('n1')).toBe(0);
  cluster.apply({ kind: 'service', index: 0, value: 1 });
  expect([keysOf('n1'), keysOf('n2')]).toEqual([1, 0]);
});

test.each(['shutdown', 'remove'] as const)(
  'a task with desired state %s keeps its network until it has ended',
  (desiredState) => {
    const cluster = new SampleState();
    cluster.apply({ kind: 'network', index: 1, value: 1 });
    // value 2: on n3, running, on net1.
    cluster.apply({ kind: 'task', index: 1, value: 2 });
    const running = cluster.view.get('task', 'task1')!;
    const set = new AssignmentSet('n3');
    set.complete(cluster.assignments);
    const change = (changes: Partial<Task>) => {
      cluster.put('task', { ...running, desiredState, ...changes });
      return set
        .incremental(cluster.assignments, [{ kind: 'task', id: 'task1' }])
        .map((sent) => [
          sent.op,
          sent.kind,
          sent.op === 'put' && sent.kind === 'endpoint' && sent.value.isServing,
        ]);
    };
    // It receives no new traffic, but can still reach other tasks.
    expect(change({})).toEqual([
      ['put', 'endpoint', false],
      ['put', 'task', false],
    ]);
    expect(change({ status: { state: 'shutdown', atMs: 1, message: '' } })).toEqual([
      ['remove', 'endpoint', false],
      ['remove', 'network', false],
    ]);
  },
);

test("a task's status report is not sent back to its node", () => {
  const cluster = new SampleState();
  cluster.apply({ kind: 'task', index: 1, value: 1 });
  const set = new AssignmentSet('n2');
  set.complete(cluster.assignments);
  const task = cluster.view.get('task', 'task1');
  if (task === undefined) {
    throw new Error('task1 is missing');
  }
  cluster.put('task', {
    ...task,
    version: 99,
    status: { state: 'preparing', atMs: 5, message: 'preparing' },
  });
  expect(set.incremental(cluster.assignments, [{ kind: 'task', id: 'task1' }])).toEqual([]);
});

test('a standalone container attaches its node to the network, and its endpoint is sent to all members', () => {
  const cluster = new SampleState();
  cluster.apply({ kind: 'network', index: 1, value: 1 });
  // value 2: on n3, running, on net1; the container is on n2, running, on net1.
  cluster.apply({ kind: 'task', index: 1, value: 2 });
  cluster.apply({ kind: 'attachment', index: 1, value: 2 });
  const sentTo = (nodeId: string) =>
    cluster.assignmentsOf(nodeId).flatMap((sent) => {
      const endpoint = sent.op === 'put' && sent.kind === 'endpoint' ? sent.value : undefined;
      return endpoint === undefined ? [] : [[endpoint.taskName, endpoint.aliases]];
    });
  const both = [
    ['web.2.task1', undefined],
    ['name-attachment1', ['attachment1']],
  ];
  expect(sentTo('n2')).toEqual(both);
  expect(sentTo('n3')).toEqual(both);
  expect(sentTo('n1')).toEqual([]);
});

test('only the nodes on an encrypted network get the keys of others', () => {
  const cluster = new SampleState();
  // From value 32 on, a network is encrypted and a node has a key.
  cluster.apply({ kind: 'network', index: 1, value: 33 });
  NODES.forEach((_, index) => cluster.apply({ kind: 'node', index, value: 32 + index }));
  cluster.apply({ kind: 'task', index: 1, value: 2 });
  const sentTo = (nodeId: string) =>
    cluster
      .assignmentsOf(nodeId)
      .filter(({ kind }) => kind === 'network' || kind === 'wireguardPeer')
      .map(({ id }) => id)
      .sort();
  expect(sentTo('n3')).toEqual(['n1', 'n2', 'n3', 'net1']);
  expect(sentTo('n1')).toEqual(['n1']);
});
