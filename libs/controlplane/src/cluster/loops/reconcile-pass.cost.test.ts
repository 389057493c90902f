import { AddressAllocator } from '@skep/orchestrator';
import type { WriteTx } from '@skep/store';
import { countReads } from '@skep/store/testing';
import { expect, test } from 'vitest';

import { runPass, type PassResult } from './reconcile-pass.ts';
import { deploy, setUp } from './testing/cluster-helpers.ts';
import { aSpec } from './testing/mini-cluster.ts';
import { WakeTimes } from './wake-times.ts';
import { WorkQueue } from './work-queue.ts';

/** Returns a converged cluster without control loops, the queue of a new leader, and a function that runs one pass. */
function elect(serviceCount: number) {
  const cluster = setUp(2);
  for (let index = 0; index < serviceCount; index += 1) {
    deploy(cluster, aSpec(`s${String(index)}`, 2));
  }
  cluster.pass(1000);
  cluster.loops.stop();
  const work = new WorkQueue();
  work.rebuild(cluster.view);
  // The adoption of volumes is one scan per term.
  work.isBindingCheckDue = false;
  cluster.store.onApplied(({ events }) => work.addEvents(cluster.view, events));
  const context = { work, createMax: 8, wakeTimes: new WakeTimes(), allocator: new AddressAllocator() };
  const pass = (tx: WriteTx): PassResult =>
    runPass(tx, { ...context, monotonicMs: 0, newId: cluster.newId, onProblem: () => undefined });
  /** Returns the reads of the largest pass. */
  const drain = async (): Promise<number> => {
    let largest = 0;
    while (work.hasServices) {
      largest = Math.max(largest, (await countReads(() => cluster.run(pass))).total);
    }
    return largest;
  };
  return { cluster, work, pass, drain };
}

test('no pass after an election or the loss of a node grows with the cluster', async () => {
  const largestPasses = async (serviceCount: number): Promise<number[]> => {
    const { cluster, drain } = elect(serviceCount);
    const election = await drain();
    cluster.killNode('n1', 0);
    cluster.pass(0);
    const loss = await drain();
    expect(cluster.view.tasksByNode('n2')).toHaveLength(2 * serviceCount);
    return [election, loss];
  };
  expect(await largestPasses(24)).toEqual(await largestPasses(8));
});

test('a pass that was not committed repeats only its own work, and releases its reservations', async () => {
  const { cluster, work, pass, drain } = elect(8);
  await drain();
  const id = deploy(cluster, aSpec('late', 2));
  const { value: scope } = cluster.store.plan(pass, cluster);
  expect(work.nodes.hasTasksOf(id)).toBe(true);
  work.undoPass(cluster.view, scope);
  expect(work.nodes.hasTasksOf(id)).toBe(false);
  expect([...work.services]).toEqual([id]);
  await drain();
  expect(cluster.tasks(id)).toHaveLength(2);
});

test('a pass that was not committed releases the reservation of a sidecar that it placed with its target', async () => {
  const { cluster, work, pass, drain } = elect(0);
  const container = { image: 'good:1' };
  const target = deploy(
    cluster,
    aSpec('vpn', 1, { task: { container, placement: { constraints: ['node.id==n3'] } } }),
  );
  const sidecar = deploy(
    cluster,
    aSpec('app', 1, { task: { container, networks: [{ target: 'service:vpn' }] } }),
  );
  await drain();
  cluster.addNode('n3');
  // Only the target's retry is due, so the pass does not list the sidecar's task.
  work.isRetryDue = false;
  work.postponed = cluster.tasks(target).map(({ id }) => id);
  const { value: scope } = cluster.store.plan(pass, cluster);
  expect(work.nodes.hasTasksOf(sidecar)).toBe(true);
  work.undoPass(cluster.view, scope);
  expect(work.nodes.hasTasksOf(sidecar)).toBe(false);
});

test('a waiting task is placed after the queued pass of its service, and not before', async () => {
  const { cluster, work, pass, drain } = elect(8);
  const id = deploy(
    cluster,
    aSpec('late', 1, {
      task: { container: { image: 'good:1' }, placement: { constraints: ['node.id==n3'] } },
    }),
  );
  await drain();
  cluster.addNode('n3');
  work.rebuild(cluster.view);
  cluster.run(pass);
  expect(cluster.tasks(id)).toMatchObject([{ status: { state: 'pending' } }]);
  work.isRetryDue = false;
  await drain();
  expect(cluster.tasks(id)).toMatchObject([{ nodeId: 'n3' }]);
});
