import { failoverSettingsOf, runsOncePerSlot, type Service, type Task, type TaskReason } from '@skep/model';
import { hasAutomaticFailover } from '@skep/model/task-lease';
import type { ReadTx } from '@skep/store';

import { scheduleSettingsOf } from '../cron/schedule-settings.ts';
import { exclusiveClaims, isGlobal } from '../tasks/claims.ts';
import { nodeTitle } from '../tasks/node-name.ts';
import { targetServiceOf } from '../tasks/sidecars.ts';
import { isActive, isAlive, isAssigned, isNodeReachable } from '../tasks/slot.ts';

/** Whether a task of the service may start only when its predecessor is known to have stopped. */
export function runsAtMostOnce(tx: ReadTx, service: Service): boolean {
  // A global task is never replaced on another node.
  if (isGlobal(service)) {
    return false;
  }
  return (
    runsOncePerSlot(service.spec) ||
    // A sidecar can outlive its target on a node that is cut off, until its own lease ends.
    hasAutomaticFailover(targetServiceOf(tx, service.spec)?.spec ?? {}) ||
    (service.schedule !== undefined && scheduleSettingsOf(service.spec.labels).concurrency === 'forbid') ||
    isWriterWithoutFailover(tx, service)
  );
}

/** Whether the service is the single writer of a network volume, and the cluster does not fail such services over. */
export const isWriterWithoutFailover = (tx: ReadTx, service: Service): boolean =>
  exclusiveClaims(service).some(({ storage }) => storage === 'network') &&
  !failoverSettingsOf(tx.cluster()).networkVolumes;

/**
 * Returns a function that explains why a task of the service must not start yet. A task waits for the earlier tasks of its
 * slot, for those of other job runs, and for those of a removed service with the same name.
 */
export function startGate(tx: ReadTx, service: Service): (task: Task) => TaskReason | undefined {
  let unconfirmed: readonly Task[] | undefined;
  return (task) => {
    unconfirmed ??= runsAtMostOnce(tx, service) ? unconfirmedTasks(tx, service) : [];
    const blocker = unconfirmed.find(
      ({ id, serviceId, slot, jobIteration }) =>
        id !== task.id &&
        (serviceId !== task.serviceId || slot === task.slot || jobIteration !== task.jobIteration),
    );
    if (blocker === undefined) {
      return undefined;
    }
    const node = nodeTitle(tx, blocker.nodeId ?? '');
    return blocker.isLeased === true
      ? { code: 'sched.lease', params: { node } }
      : { code: 'sched.atMostOnce', params: { node } };
  };
}

/** Returns the services that must not run twice and may still run on a node. A lease ends its task without help. */
export function atMostOnceServicesOn(tx: ReadTx, nodeId: string): string[] {
  const names = tx
    .tasksByNode(nodeId)
    .filter((task) => isAlive(task) && isAssigned(task))
    .filter(({ isLeased, oneOff }) => isLeased !== true && oneOff === undefined)
    .map(({ serviceName }) => serviceName);
  return [...new Set(names)].sort().filter((name) => {
    const service = tx.byName('service', name);
    return service !== undefined && runsAtMostOnce(tx, service);
  });
}

/** Returns the tasks that may still run, although they were stopped or their node cannot be reached. */
function unconfirmedTasks(tx: ReadTx, { spec }: Service): Task[] {
  return tx
    .find('service', 'name', spec.name)
    .flatMap(({ id }) => tx.tasksByService(id))
    .filter((task) => isAlive(task) && isAssigned(task))
    .filter(
      (task) =>
        !isActive(task) ||
        tx.get('service', task.serviceId)?.pendingDelete === true ||
        (task.desiredState === 'running' && !isNodeReachable(tx.get('node', task.nodeId ?? ''))),
    );
}
