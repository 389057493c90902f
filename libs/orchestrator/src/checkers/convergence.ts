import { isDeepEqual } from '@skep/kernel';
import { isTerminalState, originServiceIdOf, type Node, type Service, type TaskSpec } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { isTaskCurrent } from '../core/tasks/spec-change.ts';
import { desiredStateOf, isShownRunning, isWanted, meetsConstraints } from './observations.ts';

/** Liveness: once the faults stop, every service reaches its desired state. Describes the first violation, if any. */
export function convergenceProblem(tx: ReadTx): string | undefined {
  for (const service of tx.list('service')) {
    const problem = service.pendingDelete === true ? 'has not been removed' : problemOf(tx, service);
    if (problem !== undefined) {
      return `service ${service.spec.name} ${problem}`;
    }
  }
  for (const task of tx.list('task')) {
    if (!isWanted(task) && !isTerminalState(task.status.state) && task.nodeId !== undefined) {
      return `task ${task.id} is ${task.status.state} although its desired state is ${desiredStateOf(task)}`;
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
  if (service.stopped !== undefined || service.sleeping !== undefined) {
    return tx.tasksByService(service.id).some(isWanted) ? 'is stopped but has active tasks' : undefined;
  }
  if (service.jobIteration === undefined) {
    return replicaProblem(tx, service);
  }
  return service.schedule === undefined && tx.tasksByService(service.id).some(isWanted)
    ? 'has not finished'
    : undefined;
}

function replicaProblem(tx: ReadTx, service: Service): string | undefined {
  const active = tx.tasksByService(service.id).filter(isWanted);
  const running = active.filter((task) => task.desiredState === 'running' && isShownRunning(task));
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
  const requested = containerSettings(service.spec.task);
  // The product's comparison covers every setting. It can add a violation, but cannot excuse one.
  const isOutdated = running.some(
    (task) => !isDeepEqual(containerSettings(task.spec), requested) || !isTaskCurrent(service, task),
  );
  if (isOutdated && state?.endsWith('paused') !== true) {
    return 'has outdated tasks';
  }
  return state === 'updating' || state === 'rollback_started' ? 'is still being updated' : undefined;
}

function replicaCapacity({ spec }: Service, nodeCount: number): number {
  return nodeCount === 0 ? 0 : nodeCount * (spec.task.placement?.maxReplicasPerNode ?? Infinity);
}

/** Whether a node may keep the service's tasks: it is ready, not drained, and matches the constraints. */
function fits(service: Service, node: Node): boolean {
  return (
    node.status.state === 'ready' &&
    node.spec.availability !== 'drain' &&
    meetsConstraints(service.spec.task, node)
  );
}

/** Returns the settings of the workloads that only a new container can apply. */
function containerSettings({ container, resources, networks = [], forceUpdate }: TaskSpec): object {
  const {
    image,
    command = [],
    args = [],
    env = [],
    labels = {},
    mounts = [],
    secrets = [],
    configs = [],
  } = container;
  const unordered = [env, mounts, secrets, configs, networks.map(({ target }) => target)].map((list) =>
    list.map((entry) => JSON.stringify(entry)).sort(),
  );
  return {
    image,
    command,
    args,
    labels,
    unordered,
    resources: resources ?? {},
    restarts: String(forceUpdate ?? 0),
  };
}
