import { removeService, restartService } from '@skep/orchestrator/features/services/service';
import { describe, expect, test } from 'vitest';

import { deploy, setUp } from './testing/cluster-helpers.ts';
import { aSpec, type MiniCluster } from './testing/mini-cluster.ts';

const AHEAD_MS = 80 * 86_400_000;
const SECOND = 1e9;
const SPEC = aSpec('web', 2, {
  task: { container: { image: 'good:1' }, restart: { delayNs: 20 * SECOND, maxAttempts: 2 } },
  update: { delayNs: 10 * SECOND, monitorNs: 5 * SECOND },
});

function deployAhead(): { cluster: MiniCluster; id: string } {
  const cluster = setUp();
  cluster.jumpClock(AHEAD_MS);
  const id = deploy(cluster, SPEC);
  cluster.until(() => cluster.running(id).length === 2);
  return { cluster, id };
}

function failFirstSlot(cluster: MiniCluster, id: string): void {
  const status = { state: 'failed', atMs: cluster.nowMs, message: '' } as const;
  cluster.run((tx) => tx.setTaskStatus(cluster.running(id)[0]!.id, status));
}

describe.each([
  ['the clock is corrected', false],
  ['a leader with the correct time takes over', true],
])('when %s', (_title, isFailover) => {
  function correct(cluster: MiniCluster): void {
    if (isFailover) {
      cluster.loops.stop();
    }
    cluster.jumpClock(-AHEAD_MS);
    cluster.loops.start();
  }

  test('a restart waits for its delay, and no longer', () => {
    const { cluster, id } = deployAhead();
    failFirstSlot(cluster, id);
    cluster.pass(1000);
    correct(cluster);
    expect(cluster.until(() => cluster.running(id).length === 2, 45_000)).toBeGreaterThan(19_000);
  });

  test('a rolling update completes', () => {
    const { cluster, id } = deployAhead();
    cluster.run((tx) => restartService(tx, { service: id }));
    cluster.pass(1000);
    correct(cluster);
    const isDone = (): boolean =>
      cluster.store.view().get('service', id)?.updateStatus?.state === 'completed';
    expect(cluster.until(isDone)).toBeGreaterThan(10_000);
  });

  test('new tasks are the newest of their slot, so the restart limit applies', () => {
    const { cluster, id } = deployAhead();
    const other = cluster.running(id)[1]!.id;
    correct(cluster);
    for (const expected of [2, 2, 1]) {
      failFirstSlot(cluster, id);
      cluster.pass(30_000);
      expect(cluster.running(id)).toHaveLength(expected);
    }
    expect(cluster.running(id)[0]?.id).toBe(other);
  });

  test('the removal of a service completes', () => {
    const { cluster, id } = deployAhead();
    cluster.run((tx) => removeService(tx, id));
    cluster.until(() =>
      cluster.store
        .view()
        .list('task')
        .every(({ endedAtMs }) => endedAtMs !== undefined),
    );
    correct(cluster);
    cluster.pass(120_000);
    expect(cluster.store.view().list('service')).toEqual([]);
  });
});
