import { TASK_STATE_ORDER } from '@skep/model';
import type { StoreEvent } from '@skep/store';

import { isLost } from './observations.ts';
import { Violation } from './violation.ts';

/** Invariant: a task's current and desired states are monotonic, except for an adoption, and its node never changes. */
export function checkTaskTransitions(events: readonly StoreEvent[]): void {
  for (const event of events) {
    if (event.kind !== 'task' || event.old === undefined || event.new === undefined) {
      continue;
    }
    const [before, after] = [event.old, event.new];
    const fail = (problem: string): never => {
      throw new Violation('anytime_taskOnlyMovesOn', `task ${after.id} ${problem}`);
    };
    if (TASK_STATE_ORDER[after.status.state] < TASK_STATE_ORDER[before.status.state]) {
      fail(`went back from ${before.status.state} to ${after.status.state}`);
    }
    if (TASK_STATE_ORDER[after.desiredState] < TASK_STATE_ORDER[before.desiredState] && !isLost(before)) {
      fail(`has the desired state ${after.desiredState} after ${before.desiredState}`);
    }
    if (before.nodeId !== undefined && before.nodeId !== after.nodeId) {
      fail(`moved from ${before.nodeId} to ${String(after.nodeId)}`);
    }
  }
}
