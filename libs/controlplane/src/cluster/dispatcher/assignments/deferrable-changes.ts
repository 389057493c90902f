import type { Service, Task } from '@skep/model';
import { isAwaitingPort } from '@skep/model/port-readiness';
import { isReadyTask } from '@skep/model/readiness-check';
import { sleepAfterMsOf } from '@skep/model/sleep';
import type { ReadTx, StoreEvent } from '@skep/store';

import { haveSameHostPorts } from './isolation-assignments.ts';
import { isLive } from './wire-objects.ts';

/**
 * Whether the nodes other than a task's own may get a change late: one more task of a service serves, or a task has
 * ended that had no traffic. All other changes are urgent. A new task needs the routes for its replies, and a withdrawal
 * must arrive before the task stops.
 */
export function isDeferrable(tx: Pick<ReadTx, 'get'>, event: StoreEvent): boolean {
  if (event.kind !== 'task' || event.old === undefined) {
    return false;
  }
  const { old: before, new: after } = event;
  if (
    isReadyTask(before) ||
    (before.lostAtMs ?? after?.lostAtMs) !== undefined ||
    !haveSameHostPorts(before, after)
  ) {
    return false;
  }
  if (after === undefined || !isLive(after)) {
    return !isAwaitingPort(before);
  }
  return isLive(before) && isGainingTraffic(after) && hasSpareTasks(tx.get('service', after.serviceId));
}

const isGainingTraffic = (task: Task): boolean =>
  isReadyTask(task) || (isAwaitingPort(task) && task.desiredState === 'running');

/** A service with one replica is unavailable until its task serves, and a sleeping one has requests that wait. */
function hasSpareTasks(service: Service | undefined): boolean {
  const mode = service?.spec.mode;
  return (
    service !== undefined &&
    !(mode?.type === 'replicated' && mode.replicas <= 1) &&
    sleepAfterMsOf(service.spec) === undefined
  );
}
