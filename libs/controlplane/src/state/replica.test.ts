import { setImmediate } from 'node:timers/promises';

import { pino } from 'pino';
import { expect, test } from 'vitest';

import type { WriteTx } from '@skep/store';

import { Replica, type ReplicationPort } from './replica.ts';
import { leaderContext } from './state-access.ts';

let lastId = 0;
const newId = (): string => String((lastId += 1));

/** A replica whose proposals commit in the next tick of the event loop. */
function newReplica(): Replica {
  let commit: (batch: unknown) => void;
  let logIndex = 0;
  const raft = {
    onCommitted: (callback: typeof commit) => (commit = callback),
    snapshotNeeded: () => undefined,
    applied: () => undefined,
    propose: async (data: Uint8Array) => {
      await setImmediate();
      commit({ entries: [{ logIndex: (logIndex += 1), term: 1, data }] });
    },
  };
  return new Replica({
    raft: raft as unknown as ReplicationPort,
    clock: { nowMs: () => 0, monotonicMs: () => 0 },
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
