import { createService } from '@skep/orchestrator/features/services/service';
import { countReads, excessReads, type ReadCounts } from '@skep/store/testing';
import { expect, test } from 'vitest';

import { VolumeReports } from '../cluster/dispatcher/nodes/volume-reports.ts';
import { aSpec } from '../cluster/loops/testing/mini-cluster.ts';
import type { Controller, Term } from '../consensus/leadership/controller.ts';
import { MemoryState } from '../consensus/state/testing/memory-state.ts';
import { AutoscaleController } from './autoscale/autoscale-controller.ts';
import { CanaryController } from './canary/canary-controller.ts';
import { ImageWatchController } from './redeploy/image-watch-controller.ts';
import { SleepController } from './sleep/sleep-controller.ts';
import { InventoryController } from './volumes/inventory-controller.ts';
import { ReplicationController } from './volumes/replication-controller.ts';

type ControllerClass = new (ports: never, term: Term) => Controller;

/** Counts the reads of one pass in a cluster whose services use no optional feature. */
async function readsOfPass(Class: ControllerClass, serviceCount: number): Promise<ReadCounts> {
  const state = new MemoryState();
  for (let index = 0; index < serviceCount; index += 1) {
    state.run((tx) => createService(tx, aSpec(`s${String(index)}`, 1), state));
  }
  const ports = {
    ...state.ports,
    reports: new VolumeReports(),
    proxies: () => ({ onReport: () => () => undefined }),
  };
  const term = { signal: new AbortController().signal, wake: () => undefined };
  const controller = new Class(ports as never, term);
  state.nowMs += 60_000;
  return countReads(() => controller.reconcile());
}

test.for<[string, ControllerClass]>([
  ['autoscaling', AutoscaleController],
  ['canary', CanaryController],
  ['image watch', ImageWatchController],
  ['sleep', SleepController],
  ['volume inventory', InventoryController],
  ['volume replication', ReplicationController],
])('the %s controller does not read the services that do not use it', async ([, Class]) => {
  const [small, large] = [await readsOfPass(Class, 5), await readsOfPass(Class, 20)];
  expect(small.total).toBeGreaterThan(0);
  expect(excessReads(small, large)).toEqual([]);
});
