import { volumeIdOf, type ServiceSpec } from '@skep/model';
import { countReads } from '@skep/store/testing';
import { expect, test } from 'vitest';

import { moveVolume } from '../../features/volumes/volume-transfer.ts';
import { NodeSet } from '../../placement/scheduler/node-set.ts';
import { bindRunningTasks, populate } from '../../testing/populate.ts';
import { aSpec, type TestStore } from '../../testing/test-store.ts';

/** Returns three nodes. `db` has one replica on each of the first nodes, with its own copy of `data<slot>`. */
function clusterWith(replicas: number, others: readonly ServiceSpec[]): TestStore {
  const task = {
    container: {
      image: 'db',
      mounts: [{ type: 'volume' as const, source: 'data{{.Task.Slot}}', target: '/data' }],
    },
    placement: { maxReplicasPerNode: 1 },
  };
  let next = 0;
  const store = populate(
    3,
    [aSpec('db', { task, mode: { type: 'replicated', replicas } }), ...others],
    () => next++ % 3,
  );
  store.run((tx) => {
    const observed = { storage: 'local', copyId: '', hasData: true } as const;
    for (const { nodeId = '', slot } of tx.tasksByService(tx.byName('service', 'db')!.id)) {
      const name = `data${String(slot)}`;
      tx.create('volume', { id: volumeIdOf(nodeId, name), name, nodeId, nodeName: nodeId, observed });
    }
  });
  store.run(bindRunningTasks);
  return store;
}

async function readsToMove(otherTasks: number): Promise<number> {
  const store = clusterWith(1, [aSpec('web', { mode: { type: 'replicated', replicas: otherTasks } })]);
  NodeSet.fromTotals(store.view);
  const { total } = await countReads(() => store.run((tx) => moveVolume(tx, { volume: 'data1' }, store)));
  expect(store.view.count('volumeTransfer')).toBe(1);
  return total;
}

test('the choice of a target reads no task of another service', async () => {
  expect(await readsToMove(120)).toBe(await readsToMove(30));
});

test('the choice of a target counts the replicas that a node has', () => {
  const store = clusterWith(2, []);
  expect(() => store.run((tx) => moveVolume(tx, { volume: 'data1', to: 'n1' }, store))).toThrow(
    /db cannot run on .*replicas/,
  );
});
