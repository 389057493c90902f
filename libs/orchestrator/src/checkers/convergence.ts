import {
  TASK_STATE_ORDER,
  isSuspended,
  matchesConstraint,
  originServiceIdOf,
  parseConstraints,
  type Node,
  type Service,
} from '@skep/model';
import type { ReadTx } from '@skep/store';

import { isActive as isTaskActive } from '../tasks/slot.ts';
import { isTaskCurrent } from '../tasks/spec-change.ts';

/** Liveness: once the faults stop, every service reaches its desired state. Describes the first violation, if any. */
export function convergenceProblem(tx: ReadTx): string | undefined {
  for (const service of tx.list('service')) {
    const problem = service.pendingDelete === true ? 'has not been removed' : problemOf(tx, service);
    if (problem !== undefined) {
      return `service ${service.spec.name} ${problem}`;
    }
  }
  for (const task of tx.list('task')) {
    const isActive = TASK_STATE_ORDER[task.desiredState] <= TASK_STATE_ORDER.running;
    const hasEnded = TASK_STATE_ORDER[task.status.state] > TASK_STATE_ORDER.running;
    if (!isActive && !hasEnded && task.nodeId !== undefined) {
      return `task ${task.id} is ${task.status.state} although its desired state is ${task.desiredState}`;
    }
    if (tx.get('service', originServiceIdOf(task)) === undefined) {
      return `task ${task.id} has no service`;
    }
  }
  const network = tx
    .list('network')
    .find(({ pendingDelete, ipam }) => pendingDelete === true || ipam === undefined);
  return network === undefined ? undefined : `network ${network.spec.name} is still being created or removed`;
}

function problemOf(tx: ReadTx, service: Service): string | undefined {
  if (isSuspended(service)) {
    return tx.tasksByService(service.id).some(isTaskActive) ? 'is stopped but has active tasks' : undefined;
  }
  if (service.jobIteration === undefined) {
    return replicaProblem(tx, service);
  }
  return service.schedule === undefined && tx.tasksByService(service.id).some(isTaskActive)
    ? 'has not finished'
    : undefined;
}

function replicaProblem(tx: ReadTx, service: Service): string | undefined {
  const tasks = tx.tasksByService(service.id);
  const active = tasks.filter((task) => TASK_STATE_ORDER[task.desiredState] <= TASK_STATE_ORDER.running);
  const running = active.filter((task) => task.desiredState === 'running' && task.status.state === 'running');
  const { mode } = service.spec;
  const fit = tx.list('node').filter((node) => fits(service, node));
  // A paused node keeps its tasks and gets no new ones.
  const schedulable = fit.filter(({ spec }) => spec.availability === 'active');
  if (
    mode.type === 'replicated' &&
    replicaCapacity(service, schedulable.length) < Math.max(1, mode.replicas)
  ) {
    return undefined;
  }
  const [min, max] =
    mode.type === 'replicated' ? [mode.replicas, mode.replicas] : [schedulable.length, fit.length];
  if (running.length !== active.length || running.length < min || running.length > max) {
    return `has ${String(running.length)} running and ${String(active.length)} wanted tasks of ${String(min)}`;
  }
  const misplaced = running.find(({ nodeId }) => !fit.some(({ id }) => id === nodeId));
  if (misplaced !== undefined) {
    return `runs on ${String(misplaced.nodeId)}, which is not eligible`;
  }
  const state = service.updateStatus?.state;
  if (state?.endsWith('paused') !== true && running.some((task) => !isTaskCurrent(service, task))) {
    return 'has outdated tasks';
  }
  return state === 'updating' || state === 'rollback_started' ? 'is still being updated' : undefined;
}

function replicaCapacity({ spec }: Service, nodeCount: number): number {
  return nodeCount === 0 ? 0 : nodeCount * (spec.task.placement?.maxReplicasPerNode ?? Infinity);
}

/** Whether a node may keep the service's tasks: it is ready, not drained, and matches the constraints. */
function fits(service: Service, node: Node): boolean {
  const constraints = parseConstraints(service.spec.task.placement?.constraints ?? []);
  return (
    node.status.state === 'ready' &&
    node.spec.availability !== 'drain' &&
    constraints.ok &&
    constraints.value.every((constraint) =>
      matchesConstraint(constraint, {
        id: node.id,
        hostname: '',
        role: node.spec.role,
        ip: '',
        os: '',
        architecture: '',
        labels: node.spec.labels ?? {},
        engineLabels: {},
      }),
    )
  );
}
