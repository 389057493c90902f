import {
  compareTaskStates,
  failoverSettingsOf,
  hasAutomaticFailover,
  isLostTask,
  runsOncePerSlot,
  type Service,
  type Task,
  type TaskReason,
} from '@skep/model';
import { taskRoleOf } from '@skep/model/staged-update';
import type { ReadTx } from '@skep/store';

import { nodeTitle } from '../nodes/node-name.ts';
import type { Explanation } from '../scheduler/explain.ts';
import { scheduleSettingsOf } from '../schedules/settings.ts';
import { targetServiceOf } from '../tasks/sidecars.ts';
import { isActive, isAlive, isNodeReachable } from '../tasks/slot.ts';
import { exclusiveClaims, isGlobal } from '../volumes/claims.ts';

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
    .filter((task) => isAlive(task) && compareTaskStates(task.status.state, 'assigned') >= 0)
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
    .filter((task) => isAlive(task) && compareTaskStates(task.status.state, 'assigned') >= 0)
    .filter(
      (task) =>
        !isActive(task) ||
        tx.get('service', task.serviceId)?.pendingDelete === true ||
        (task.desiredState === 'running' && !isNodeReachable(tx.get('node', task.nodeId ?? ''))),
    );
}

/**
 * Returns a function that explains why a task must stay unassigned. An agent starts a task with the desired state
 * `running` at once, so the {@link startGate} applies to its placement. A replacement also waits while its original may
 * be adopted, or both would run on the node that has just returned.
 */
export function placementGate(tx: ReadTx, service: Service): (task: Task) => Explanation | undefined {
  const blockerOf = startGate(tx, service);
  const isReturning = (other: Task): boolean =>
    isLostTask(other) && tx.get('node', other.nodeId ?? '')?.status.state === 'ready';
  return (task) => {
    // Each set of a staged update has its own slots.
    const isOriginal = (other: Task): boolean =>
      isReturning(other) && taskRoleOf(service, other) === taskRoleOf(service, task);
    const original = task.slot === 0 ? undefined : tx.tasksBySlot(service.id, task.slot).find(isOriginal);
    if (original !== undefined) {
      return waiting({ code: 'sched.adoption', params: { node: nodeTitle(tx, original.nodeId ?? '') } });
    }
    const reason = task.desiredState === 'running' ? blockerOf(task) : undefined;
    return reason && waiting(reason);
  };
}

function waiting(reason: TaskReason): Explanation {
  return { text: `the previous task may still run on ${reason.params?.['node'] ?? ''}`, reason, counts: {} };
}
