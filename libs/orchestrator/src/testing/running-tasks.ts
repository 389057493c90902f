import type { Service, Task } from '@skep/model';

import { newTask } from '../core/slots/apply-task-plan.ts';
import type { TestStore } from './test-store.ts';

/** Adds tasks of a service's revision to the slots from 1 on. They have run on the node `n1` since the time 0. */
export function addRunningTasks(
  store: TestStore,
  service: Service,
  count: number,
  changes: Partial<Task> = {},
): void {
  for (let slot = 1; slot <= count; slot += 1) {
    const task = newTask(
      service,
      { slot, nodeId: 'n1', desiredState: 'running' },
      { id: store.newId(), nowMs: 0 },
    );
    const status = { state: 'running', atMs: 0, message: 'started' } as const;
    store.run((tx) =>
      tx.create('task', {
        ...task,
        attempt: tx.tasksBySlot(service.id, slot).length + 1,
        status,
        startedAtMs: 0,
        ...changes,
      }),
    );
  }
}
