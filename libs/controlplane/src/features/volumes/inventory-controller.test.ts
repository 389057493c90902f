import { createService, scaleService } from '@skep/orchestrator/features/services/service';
import { describe, expect, test, vi } from 'vitest';

import { VolumeReports } from '../../cluster/dispatcher/nodes/volume-reports.ts';
import { MiniCluster } from '../../cluster/loops/testing/mini-cluster.ts';
import type { Term } from '../../consensus/leadership/controller.ts';
import { InventoryController } from './inventory-controller.ts';

/** Returns a cluster in which the slot `db.1` is bound to a volume that the node has not created yet. */
function setUp() {
  const cluster = new MiniCluster();
  cluster.addNode('a');
  const task = {
    container: { image: 'db', mounts: [{ type: 'volume' as const, source: 'data', target: '/data' }] },
  };
  cluster.run((tx) =>
    createService(tx, { name: 'db', mode: { type: 'replicated', replicas: 1 }, task }, cluster),
  );
  cluster.pass(1000);
  const ports = {
    ...cluster.ports,
    reports: new VolumeReports(),
    connectedNodeIds: () => [],
    request: vi.fn(),
  };
  let isDue = false;
  const controller = new InventoryController(ports, { wake: () => void (isDue = true) } as unknown as Term);
  return {
    cluster,
    removeRecord: () => cluster.run((tx) => tx.remove('volume', 'a/data')),
    usersAfterPass: async () => {
      if (isDue) {
        isDue = false;
        await controller.reconcile();
      }
      return cluster.store.view().get('volume', 'a/data')?.users;
    },
  };
}

describe('a slot stays bound if the removal of its reservation', () => {
  test('is committed after the assignment of its next task', async () => {
    const { removeRecord, usersAfterPass } = setUp();
    removeRecord();
    expect(await usersAfterPass()).toEqual([{ service: 'db', slot: 1 }]);
  });

  test('is committed while that assignment is in flight', async () => {
    const { cluster, removeRecord, usersAfterPass } = setUp();
    cluster.run((tx) => scaleService(tx, { service: 'db', replicas: 0 }));
    cluster.pass(10_000);
    cluster.commitMs = 1000;
    cluster.run((tx) => scaleService(tx, { service: 'db', replicas: 1 }));
    cluster.pass(500);
    removeRecord();
    expect(await usersAfterPass()).toBeUndefined();
    cluster.pass(5000);
    expect(await usersAfterPass()).toEqual([{ service: 'db', slot: 1 }]);
  });
});
