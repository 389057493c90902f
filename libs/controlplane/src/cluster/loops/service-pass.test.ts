import { AddressAllocator } from '@skep/orchestrator';
import { createService, removeService } from '@skep/orchestrator/features/services/service';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { runPass } from './reconcile-pass.ts';
import { MiniCluster, aSpec } from './testing/mini-cluster.ts';
import { WakeTimes } from './wake-times.ts';
import { WorkQueue } from './work-queue.ts';

const REPLICAS = 20;

describe('a converged service', () => {
  let cluster: MiniCluster;
  let serviceId: string;
  let stop: () => void;
  const work = new WorkQueue();

  /** Runs a separate reconcile pass without committing it. Returns the number of tasks that it read. */
  function countTaskReads(): number {
    let count = 0;
    cluster.store.plan(
      (tx) => {
        for (const method of ['tasksByService', 'tasksBySlot', 'tasksByNode'] as const) {
          const found = tx[method].bind(tx) as (...key: unknown[]) => ReturnType<typeof tx.tasksByNode>;
          vi.spyOn(tx, method).mockImplementation((...key: unknown[]) => {
            const tasks = found(...key);
            count += tasks.length;
            return tasks;
          });
        }
        runPass(tx, {
          work,
          createMax: 100,
          monotonicMs: 0,
          wakeTimes: new WakeTimes(),
          allocator: new AddressAllocator(),
          newId: cluster.newId,
          onProblem: () => undefined,
        });
      },
      { nowMs: cluster.nowMs },
    );
    return count;
  }

  beforeEach(() => {
    cluster = new MiniCluster();
    cluster.addNode('n1');
    serviceId = cluster.run((tx) => createService(tx, aSpec('web', REPLICAS), cluster)).id;
    cluster.until(() => cluster.running(serviceId).length === REPLICAS);
    cluster.pass(10_000);
    work.rebuild(cluster.store.view());
    stop = cluster.store.onApplied(({ events }) => {
      work.addEvents(cluster.store.view(), events);
    });
    expect(countTaskReads()).toBeGreaterThanOrEqual(REPLICAS);
    cluster.loops.stop();
  });

  afterEach(() => {
    stop();
  });

  const end = (slot: number): void => {
    const [task] = cluster.store.view().tasksBySlot(serviceId, slot);
    cluster.run((tx) => tx.setTaskStatus(task?.id ?? '', { state: 'failed', atMs: 1, message: '' }));
  };

  test('reconciles only one slot when a task ends', () => {
    end(7);
    expect(work.services.size).toBe(0);
    // The reconciler and the numbering of the attempt read the slot's one task. The reaper and the scheduler also read its replacement.
    expect(countTaskReads()).toBe(6);
    expect(work.hasServices).toBe(false);
  });

  test('is reconciled in full when the service changes', () => {
    end(7);
    cluster.run((tx) => removeService(tx, 'web'));
    expect(countTaskReads()).toBeGreaterThanOrEqual(REPLICAS);
  });
});
