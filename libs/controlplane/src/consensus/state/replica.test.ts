import { setImmediate } from 'node:timers/promises';

import { pino } from 'pino';
import { expect, test } from 'vitest';

import { MANAGER_LEVEL_MIN } from '@skep/model';
import type { WriteTx } from '@skep/store';
import { aNode, aTask, oldStore } from '@skep/store/testing';

import { Replica, type ReplicationPort } from './replica.ts';
import { leaderContext } from './state-access.ts';

let lastId = 0;
const newId = (): string => String((lastId += 1));

/** A replica whose proposals commit in the next tick of the event loop. */
function newReplica(monotonicMs = () => 0, timeouts: number[] = [], terms: unknown[] = []): Replica {
  let commit: (batch: unknown) => void;
  let logIndex = 0;
  const raft = {
    onCommitted: (callback: typeof commit) => (commit = callback),
    snapshotNeeded: () => undefined,
    applied: () => undefined,
    propose: async (data: Uint8Array, { timeoutMs, term }: { timeoutMs: number; term?: number }) => {
      timeouts.push(timeoutMs);
      terms.push(term);
      await setImmediate();
      commit({ entries: [{ logIndex: (logIndex += 1), term: 1, data }] });
    },
  };
  return new Replica({
    raft: raft as unknown as ReplicationPort,
    clock: { nowMs: () => 0, monotonicMs },
    newId,
    log: pino({ level: 'silent' }),
    onBatch: () => undefined,
    onFatal: (error) => expect.unreachable(String(error)),
  });
}

const bindIfNew = (nodeId: string) => (tx: WriteTx) =>
  tx.list('volume')[0] ?? tx.create('volume', { id: nodeId, name: 'data', nodeId, nodeName: nodeId });

test.each([
  ['update', 'updateInBatches'],
  ['updateInBatches', 'update'],
] as const)('concurrent placements by %s and %s bind a new volume to one node', async (first, second) => {
  const replica = newReplica();
  const context = { ...leaderContext({ newId }), placesTasks: true };
  await Promise.all([replica[first](context, bindIfNew('n1')), replica[second](context, bindIfNew('n2'))]);
  expect(
    replica.store
      .view()
      .list('volume')
      .map(({ nodeId }) => nodeId),
  ).toEqual(['n1']);
});

test('slow planning never shortens the wait for a quorum, and an overdue retry is not proposed', async () => {
  let nowMs = 0;
  const timeouts: number[] = [];
  const replica = newReplica(() => nowMs, timeouts);
  const context = leaderContext({ newId });
  await replica.update(context, (tx) =>
    tx.create('node', {
      id: 'n1',
      spec: { role: 'worker', availability: 'active' },
      status: { state: 'ready', addr: '10.1.0.1' },
    }),
  );
  const addLabel = (label: string) =>
    replica.update(context, (tx) => {
      nowMs += 6000;
      const node = tx.get('node', 'n1')!;
      tx.update('node', { ...node, spec: { ...node.spec, labels: { ...node.spec.labels, [label]: '' } } });
    });
  const labels = ['a', 'b', 'c', 'd', 'e'];
  const results = await Promise.allSettled(labels.map(addLabel));
  expect(new Set(timeouts)).toEqual(new Set([10_000]));
  expect(results.at(-1)).toMatchObject({ reason: { code: 'deadline_exceeded' } });
  const applied = labels.filter((_, index) => results[index]?.status === 'fulfilled');
  expect(applied).toContain('b');
  expect(Object.keys(replica.store.view().get('node', 'n1')?.spec.labels ?? {})).toEqual(applied);
});

test('an update passes its term to Raft', async () => {
  const terms: unknown[] = [];
  await newReplica(undefined, [], terms).update({ ...leaderContext({ newId }), term: 4 }, bindIfNew('n1'));
  expect(terms).toEqual([4]);
});

test('before the migration, only the changes that an upgrade needs are accepted', async () => {
  const replica = newReplica();
  const node = { ...aNode('old'), spec: { role: 'manager' }, manager: { level: MANAGER_LEVEL_MIN } };
  replica.store.restore(oldStore({ node: [node], task: [aTask('t', 's')] }).snapshot());
  const leader = leaderContext({ newId });
  const user = { ...leader, actor: { name: 'ada', from: 'here', via: 'api' as const } };
  const stopTask = (tx: WriteTx) => tx.patch('task', 't', { desiredState: 'shutdown' });
  const refusal = 'changes are paused until all managers have the new version: upgrade or demote host-old';
  await expect(replica.update(leader, bindIfNew('n1'))).rejects.toThrow(refusal);
  await expect(replica.updateInBatches(leader, bindIfNew('n1'))).rejects.toThrow(refusal);
  await expect(replica.update(user, stopTask)).rejects.toThrow(refusal);
  expect(replica.plan(leader, stopTask).actions).toHaveLength(1);
  expect(replica.plan(user, (tx) => tx.remove('node', 'old')).actions).toHaveLength(1);
});
