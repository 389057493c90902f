import { hasExited, isTransferActive, type Service, type Task } from '@skep/model';
import { isLost, isShownRunning } from '@skep/orchestrator/checkers';
import type { ReadTx, StoreEvent } from '@skep/store';

import { allowsNode, isInSameSet, mustStopFirst } from './rollout-stops.ts';

const replicasOf = (service: Pick<Service, 'spec'> | undefined): number =>
  service?.spec.mode.type === 'replicated' ? service.spec.mode.replicas : 0;

/** During a staged update, the live set can be larger than the new revision, so any new count can reduce it. */
function isScaledDown(before: Service | undefined, after: Service | undefined): boolean {
  const change = replicasOf(after) - replicasOf(before);
  return change < 0 || (change > 0 && before?.stagedUpdate !== undefined);
}

/** Whether a rollback has restored a migration without running it. */
export const isSkippedByRollback = ({ skippedRun, specVersion }: Service): boolean =>
  skippedRun?.specVersion === specVersion;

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
      const task = event.kind === 'task' ? event.new : undefined;
      const siblings = task === undefined ? [] : tx.tasksBySlot(task.serviceId, task.slot);
      [...tasks, ...siblings].filter((each) => isStopRequested(tx, each)).forEach(({ id }) => this.add(id));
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
    (service.stopped ?? service.sleeping) !== undefined ||
    isSkippedByRollback(service)
  ) {
    return true;
  }
  const isRestored = tx.cluster()?.recovery !== undefined && task.spec.container.mounts !== undefined;
  const isDrained =
    tx.get('node', task.nodeId ?? '')?.spec.availability === 'drain' && !awaitsReplacement(tx, service, task);
  const isExcluded = isLost(task) && isExcludedForGood(tx, service, task);
  return isDrained || isExcluded || isRunCancelled(service, task) || isVolumeMoving(tx, task) || isRestored;
}

/** With start-first, a drain waits until the replacement runs, has failed or fits on no node. No run reaches its timeout. */
function awaitsReplacement(tx: ReadTx, service: Service, task: Task): boolean {
  const { spec, specVersion, updateStatus } = service;
  const startsFirst =
    spec.mode.type === 'replicated' &&
    (spec.task.restart?.condition ?? 'any') === 'any' &&
    ![service, { spec }].some(mustStopFirst);
  const isSettled =
    task.specVersion === specVersion && (updateStatus?.state ?? 'completed').endsWith('completed');
  const isServing = task.status.state === 'running' && task.status.readiness !== 'failing' && !isLost(task);
  const endsWait = ({ id, status }: Task): boolean =>
    id !== task.id &&
    (status.state === 'running' ||
      hasExited({ status }) ||
      (status.state === 'pending' && status.err !== undefined));
  return startsFirst && isSettled && isServing && !tx.tasksBySlot(service.id, task.slot).some(endsWait);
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
    tx.tasksByService(id).some((each) => each.specVersion === specVersion && isShownRunning(each));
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
