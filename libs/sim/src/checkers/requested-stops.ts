import {
  isLostTask,
  isRunSkipped,
  isServingTask,
  isSuspended,
  isTransferActive,
  type Service,
  type Task,
} from '@skep/model';
import type { ReadTx, StoreEvent } from '@skep/store';

import { allowsNode, isInSameSet } from './rollout-stops.ts';

const replicasOf = (service: Pick<Service, 'spec'> | undefined): number =>
  service?.spec.mode.type === 'replicated' ? service.spec.mode.replicas : 0;

/** During a staged update, the live set has the count of the last good revision if that is higher. */
function isScaledDown(before: Service | undefined, after: Service | undefined): boolean {
  const isStaged = before?.stagedUpdate !== undefined;
  return (
    replicasOf(after) < replicasOf(before) ||
    (isStaged && replicasOf(after?.lastGood ?? after) < replicasOf(before.lastGood ?? before))
  );
}

/**
 * Tracks the tasks that users have asked to stop, directly or through a policy. A request stays valid after the user has
 * reverted it, because a plan may be in flight.
 */
export class RequestedStops {
  readonly #taskIds = new Set<string>();
  /** Tasks whose service was scaled down. That justifies only the removal of a complete slot. */
  readonly #scaledDown = new Set<string>();

  add(taskId: string): void {
    this.#taskIds.add(taskId);
  }

  onApplied(tx: ReadTx, events: readonly StoreEvent[]): void {
    for (const event of events) {
      const tasks = affectedTasks(tx, event);
      tasks.filter((task) => isStopRequested(tx, task)).forEach(({ id }) => this.add(id));
      const isSurplus =
        event.kind === 'task' &&
        (event.new?.slot ?? 0) > replicasOf(tx.get('service', event.new?.serviceId ?? ''));
      if (isSurplus || (event.kind === 'service' && isScaledDown(event.old, event.new))) {
        tasks.forEach(({ id }) => this.#scaledDown.add(id));
      }
    }
  }

  /** Call it with the state in which the stop is committed. */
  covers(tx: ReadTx, task: Task): boolean {
    const { id, serviceId, slot } = task;
    const service = tx.get('service', serviceId);
    return (
      this.#taskIds.has(id) ||
      (this.#scaledDown.has(id) &&
        tx
          .tasksBySlot(serviceId, slot)
          .every((other) => other.desiredState === 'remove' || !isInSameSet(service, other, task)))
    );
  }
}

function affectedTasks(tx: ReadTx, event: StoreEvent): readonly Task[] {
  switch (event.kind) {
    case 'task':
      return [event.new ?? event.old ?? []].flat();
    case 'service':
      return tx.tasksByService(event.id);
    case 'node':
      return tx.tasksByNode(event.id);
    case 'cluster':
    case 'volumeTransfer':
      return tx.list('task');
    default:
      return [];
  }
}

function isStopRequested(tx: ReadTx, task: Task): boolean {
  const service = tx.get('service', task.serviceId);
  if (
    service === undefined ||
    service.pendingDelete === true ||
    isSuspended(service) ||
    isRunSkipped(service)
  ) {
    return true;
  }
  const isRestored = tx.cluster()?.recovery !== undefined && task.spec.container.mounts !== undefined;
  const isDrained = tx.get('node', task.nodeId ?? '')?.spec.availability === 'drain';
  const isExcluded = isLostTask(task) && isExcludedForGood(tx, service, task);
  return isDrained || isExcluded || isRunCancelled(service, task) || isVolumeMoving(tx, task) || isRestored;
}

/** Whether a constraint excludes the node of a lost task, and either needed no rollout or was rolled out without that task. */
function isExcludedForGood(
  tx: ReadTx,
  { id, spec, specVersion, updateStatus }: Service,
  task: Task,
): boolean {
  const isRolledOut = (): boolean =>
    updateStatus?.completedAtMs !== undefined &&
    updateStatus.failedSlots === undefined &&
    tx.tasksByService(id).some((each) => each.specVersion === specVersion && isServingTask(each));
  return !allowsNode(spec, task.nodeId) && (task.specVersion === specVersion || isRolledOut());
}

/** Whether a user has cancelled the run of a job, it has reached its timeout, or the next run replaces it. */
function isRunCancelled({ schedule, jobIteration }: Service, task: Task): boolean {
  if (schedule === undefined) {
    return task.jobIteration !== jobIteration;
  }
  const state = schedule.runs.find(({ number }) => number === task.jobIteration)?.state;
  return state === 'cancelled' || state === 'timed-out' || state === 'replaced';
}

function isVolumeMoving(tx: ReadTx, { spec, slot }: Task): boolean {
  const names = (spec.container.mounts ?? []).map(({ source }) =>
    source?.replace('{{.Task.Slot}}', String(slot)),
  );
  return tx
    .list('volumeTransfer')
    .some(
      (transfer) => isTransferActive(transfer) && transfer.volumes.some(({ name }) => names.includes(name)),
    );
}
