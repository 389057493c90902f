import type { ServiceSpec } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { newTask } from '../core/slots/apply-task-plan.ts';
import { createService } from '../features/services/service.ts';
import { VolumeIndex } from '../storage/copies/volume-index.ts';
import { bindTask } from '../storage/placing/place.ts';
import { TestStore } from './test-store.ts';

/** Creates nodes with 4 CPUs in three zones, and puts each task on the node that `nodeOf` returns. */
export function populate(nodeCount: number, specs: readonly ServiceSpec[], nodeOf: () => number): TestStore {
  const store = new TestStore();
  for (let index = 0; index < nodeCount; index += 1) {
    store.addNode(`n${String(index)}`, { labels: { zone: String(index % 3) } });
  }
  for (const spec of specs) {
    store.run((tx) => {
      createService(tx, spec, store);
      const service = tx.byName('service', spec.name);
      for (
        let slot = 1;
        service?.spec.mode.type === 'replicated' && slot <= service.spec.mode.replicas;
        slot += 1
      ) {
        const planned = { slot, nodeId: `n${String(nodeOf())}`, desiredState: 'running' } as const;
        const task = newTask(service, planned, { id: store.newId(), nowMs: 0 });
        tx.create('task', { ...task, status: { ...task.status, state: 'running' } });
      }
    });
  }
  return store;
}

/** Binds the slots of {@link populate} to their nodes, as the scheduler would have. */
export function bindRunningTasks(tx: WriteTx): void {
  const index = new VolumeIndex(tx);
  for (const service of tx.list('service')) {
    tx.tasksByService(service.id).forEach(({ spec, slot, nodeId = '' }) =>
      bindTask(index, service, { spec, slot, nodeId }),
    );
  }
  index.write(tx);
}
