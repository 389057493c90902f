import { isSidecar, isSuspended, runsOncePerSlot, type Service, type Task } from '@skep/model';
import { readinessCheckOf } from '@skep/model/readiness-check';
import { rebalanceChoiceOf } from '@skep/model/rebalance-label';
import { hasSlotIdentity, updateOrderOf } from '@skep/model/update-order';
import type { ReadTx } from '@skep/store';

import { serviceClaims } from '../../core/tasks/claims.ts';
import { isReplaceable } from '../../core/tasks/restart-policy.ts';
import { isActive, isAvailable, isNodeReachable, isRetired } from '../../core/tasks/slot.ts';
import { isTaskCurrent } from '../../core/tasks/spec-change.ts';
import { hostModePorts } from '../../core/tasks/task-ports.ts';

/** Returns why no task of a service may move, as a reason code. */
export function serviceStayReason(tx: ReadTx, service: Service): string | undefined {
  const { mode, labels, task } = service.spec;
  const choice = rebalanceChoiceOf(labels);
  if (mode.type !== 'replicated') {
    return mode.type === 'global' ? 'global' : 'job';
  }
  if (isSuspended(service)) {
    return 'notRunning';
  }
  if (choice === 'false') {
    return 'optedOut';
  }
  if (task.networks?.some(({ ipv4Address }) => ipv4Address !== undefined) === true) {
    return 'staticAddress';
  }
  return (
    sidecarReason(tx, service) ??
    dataReason(service) ??
    (runsOncePerSlot(service.spec) ? 'atMostOnce' : undefined) ??
    (isReplaceable(service) ? undefined : 'noRestart') ??
    (choice === 'true' ? undefined : disruptionReason(service, mode.replicas)) ??
    busyReason(tx, service, mode.replicas)
  );
}

/** Returns why a service cannot spare a task at the moment. */
function busyReason(tx: ReadTx, service: Service, replicas: number): string | undefined {
  if (isUpdating(tx, service)) {
    return 'updating';
  }
  return stopsFirst(service) && servingSlotCount(tx, service) < replicas ? 'degraded' : undefined;
}

/** Whether a move stops the old task before it starts the new one. */
export const stopsFirst = (service: Service): boolean => updateOrderOf(service, 'update') === 'stop-first';

function servingSlotCount(tx: ReadTx, { id }: Service): number {
  const serving = tx
    .tasksByService(id)
    .filter((task) => isServing(task) && isNodeReachable(tx.get('node', task.nodeId ?? '')));
  return new Set(serving.map(({ slot }) => slot)).size;
}

const sidecarReason = (tx: ReadTx, { spec }: Service): string | undefined =>
  isSidecar(spec) || tx.sidecarsOf(spec.name).length > 0 ? 'sidecar' : undefined;

function dataReason(service: Service): string | undefined {
  const { mounts = [] } = service.spec.task.container;
  if (mounts.some(({ type }) => type === 'volume') || (service.foundData?.volumes.length ?? 0) > 0) {
    return 'volume';
  }
  const hasWritableBind = mounts.some(({ type, readOnly }) => type === 'bind' && readOnly !== true);
  return hasWritableBind || serviceClaims(service).length > 0 ? 'hostData' : undefined;
}

/** Returns the sign in the spec that a gap in a slot, or a different node, would do harm. */
function disruptionReason(service: Service, replicas: number): string | undefined {
  const { spec } = service;
  if (
    hostModePorts(spec).length > 0 ||
    spec.task.networks?.some(({ target }) => target === 'host') === true
  ) {
    return 'hostPort';
  }
  if (readinessCheckOf(spec)?.standbyExitCode !== undefined) {
    return 'standby';
  }
  if (!stopsFirst(service)) {
    return undefined;
  }
  if (hasSlotIdentity(spec)) {
    return 'identity';
  }
  return replicas === 1 ? 'singleton' : undefined;
}

function isUpdating(tx: ReadTx, service: Service): boolean {
  const state = service.updateStatus?.state ?? 'completed';
  return (
    service.pendingDelete === true ||
    (state !== 'completed' && state !== 'rollback_completed') ||
    tx.tasksByService(service.id).some((task) => isActive(task) && !isTaskCurrent(service, task))
  );
}

export const isServing = (task: Task | undefined): task is Task =>
  task !== undefined && isActive(task) && isAvailable(task);

/** Returns why a task of a movable service may not move, as a reason code. */
export function taskStayReason(tx: ReadTx, task: Task): string | undefined {
  const node = tx.get('node', task.nodeId ?? '');
  const isAlone = tx
    .tasksBySlot(task.serviceId, task.slot)
    .every((other) => other.id === task.id || isRetired(other));
  if (!isServing(task) || !isAlone) {
    return 'notRunning';
  }
  if (task.status.localData !== undefined) {
    return 'volume';
  }
  if (node?.status.state !== 'ready' || node.spec.availability !== 'active') {
    return 'nodeInactive';
  }
  return undefined;
}
