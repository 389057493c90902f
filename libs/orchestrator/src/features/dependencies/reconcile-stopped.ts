import { isSuspended, startAfterOf, type Service, type Task } from '@skep/model';
import { effectiveStopGraceNs } from '@skep/model/defaults';
import type { ReadTx } from '@skep/store';

import { STOP_WAIT_EXTRA_MS } from '../../core/slots/slot-step.ts';
import {
  SERVICE,
  STOP_MAX,
  emptyPlan,
  wakeAt,
  type ReconcileInput,
  type TaskPlan,
} from '../../core/slots/task-plan.ts';
import { targetServiceOf } from '../../core/tasks/sidecars.ts';
import { isActive, isAlive, isNodeReachable } from '../../core/tasks/slot.ts';

/** How often a stopped service polls its dependents. */
const POLL_MS = 250;

/** Reconciles a stopped or sleeping service: shuts down its tasks after those of its dependents, and creates none. */
export function reconcileStopped({ tasks, hasRunningDependents, nowMs }: ReconcileInput): TaskPlan {
  const plan = emptyPlan();
  const active = tasks.filter(isActive);
  if (active.length > 0 && hasRunningDependents?.() === true) {
    wakeAt(plan, SERVICE, nowMs + POLL_MS);
    return plan;
  }
  for (const task of active.slice(0, STOP_MAX)) {
    plan.stop.push({ taskId: task.id, desiredState: 'shutdown', isInterrupted: isAlive(task) });
  }
  if (active.length > STOP_MAX) {
    plan.hasMore = true;
  }
  return plan;
}

/** Returns the IDs of the services that a service depends on, directly or indirectly. */
export function dependencyIdsOf(tx: ReadTx, service: Service): Set<string> {
  const found = new Map<string, Service>([[service.id, service]]);
  for (const { spec } of found.values()) {
    const listed = startAfterOf(spec.labels).map(({ service: name }) => tx.byName('service', name));
    for (const dependency of [...listed, targetServiceOf(tx, spec)]) {
      if (dependency !== undefined) {
        found.set(dependency.id, dependency);
      }
    }
  }
  found.delete(service.id);
  return new Set(found.keys());
}

/**
 * Whether a stopped service that depends on this one still has a task. Services in a cycle do not wait for each other.
 * The wait for a task ends when its node is down, or {@link STOP_WAIT_EXTRA_MS} after its grace period.
 */
export function hasRunningDependents(tx: ReadTx, service: Service, nowMs: number): boolean {
  const isPending = (task: Task): boolean => {
    const graceMs = effectiveStopGraceNs(task.spec.container) / 1e6;
    return (
      isAlive(task) &&
      isNodeReachable(tx.get('node', task.nodeId ?? '')) &&
      (isActive(task) || nowMs < task.updatedAtMs + graceMs + STOP_WAIT_EXTRA_MS)
    );
  };
  const dependencyIds = dependencyIdsOf(tx, service);
  return dependentsOf(tx, service).some(
    (other) =>
      isSuspended(other) &&
      !dependencyIds.has(other.id) &&
      dependencyIdsOf(tx, other).has(service.id) &&
      tx.hasTask(other.id, isPending),
  );
}

/** Returns the services that name a service as a dependency or as their target, directly or indirectly. */
function dependentsOf(tx: ReadTx, service: Service): Service[] {
  const found = new Map<string, Service>([[service.id, service]]);
  for (const { spec } of found.values()) {
    const name = spec.name.toLowerCase();
    tx.find('service', 'dependency', name).forEach((other) => found.set(other.id, other));
  }
  found.delete(service.id);
  return [...found.values()];
}
