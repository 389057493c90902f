// Keeps a sidecar and its target consistent, before and after their slots are reconciled.
import { defined, isDeepEqual } from '@skep/kernel';
import {
  NODE_DOWN_REASON,
  isLostTask,
  isServingTask,
  isSidecar,
  liveSpecs,
  serviceOfTask,
  type Service,
  type Task,
  type TaskReason,
} from '@skep/model';
import { mustNotOverlap } from '@skep/model/update-order';
import type { ReadTx, WriteTx } from '@skep/store';

import { emptyPlan, type TaskPlan } from '../../core/slots/task-plan.ts';
import { matchesPlacement, unfitReason } from '../../core/tasks/node-fitness.ts';
import {
  sidecarTasksOf,
  targetServiceOf,
  targetTaskOf,
  withTargetReplicas,
  canJoin,
} from '../../core/tasks/sidecars.ts';
import { isActive, isAlive, isAssigned, isRunning } from '../../core/tasks/slot.ts';
import { evictionOf } from '../../storage/copies/holds.ts';
import type { VolumeIndex } from '../../storage/copies/volume-index.ts';

/** Updates the replica count of a sidecar, or `Service.hasExclusiveSidecar` of a target, and returns the service. */
export function syncSidecarFields(tx: WriteTx, service: Service): Service {
  const spec = withTargetReplicas(tx, service.spec);
  const hasExclusiveSidecar =
    tx
      .sidecarsOf(spec.name)
      .some((sidecar) => liveSpecs(sidecar).some((each) => mustNotOverlap(each, sidecar.foundData))) ||
    undefined;
  const isSame = spec === service.spec && hasExclusiveSidecar === service.hasExclusiveSidecar;
  return isSame || service.pendingDelete === true
    ? service
    : tx.update('service', defined({ ...service, spec, hasExclusiveSidecar }));
}

/** Returns the tasks that a sidecar joins, or undefined for another service. */
export function targetTasksOf(tx: ReadTx, service: Service): Task[] | undefined {
  if (!isSidecar(service.spec)) {
    return undefined;
  }
  const target = targetServiceOf(tx, service.spec);
  return target === undefined ? [] : tx.tasksByService(target.id).filter((task) => canJoin(service, task));
}

/** Plans that each task of a sidecar is stopped, removed, lost and adopted together with the task that it has joined. */
export function followTargets(tx: ReadTx, tasks: readonly Task[]): TaskPlan {
  const plan = emptyPlan();
  for (const task of tasks.filter(({ desiredState }) => desiredState !== 'remove')) {
    const target = targetTaskOf(tx, task);
    if (target === undefined || target.desiredState === 'remove') {
      plan.stop.push({ taskId: task.id, desiredState: 'remove' });
    } else if (isActive(target)) {
      if (isLostTask(task)) {
        plan.adopt.push(task.id);
      }
    } else if (isActive(task) || (isLostTask(task) && !isLostTask(target))) {
      leaveWith(task, target, plan);
    }
  }
  return plan;
}

function leaveWith(task: Task, target: Task, plan: TaskPlan): void {
  const taskId = task.id;
  const reason =
    isAlive(task) && target.status.reason?.code.startsWith('node.') === true
      ? target.status.reason
      : undefined;
  if (isLostTask(target) && isAlive(task) && isAssigned(task)) {
    plan.lose.push({ taskId, reason: reason ?? { code: NODE_DOWN_REASON } });
  } else {
    const isInterrupted = target.isInterrupted === true && isAlive(task);
    plan.stop.push({ taskId, desiredState: 'shutdown', isInterrupted, reason });
  }
}

/**
 * Updates `Task.awaitedSidecars` of the target's tasks. A new task waits for a sidecar only while that runs with another
 * task. So a replacement never takes over without it, and a sidecar that fails everywhere cannot block its target.
 */
export function syncAwaitedSidecars(tx: WriteTx, sidecar: Service, targets: readonly Task[]): void {
  const serving = tx.tasksByService(sidecar.id).filter(isServingTask);
  for (const target of targets.filter((task) => isActive(task) && !isRunning(task))) {
    const { awaitedSidecars: before = [] } = target;
    const isAwaited = serving.some(({ targetTaskId }) => targetTaskId !== target.id);
    const after = [...before.filter((id) => id !== sidecar.id), ...(isAwaited ? [sidecar.id] : [])].sort();
    if (!isDeepEqual(before, after)) {
      tx.patch('task', target.id, { awaitedSidecars: after.length === 0 ? undefined : after });
    }
  }
}

/** Returns why a task must leave its node for one of its sidecars, which cannot leave alone. */
export function sidecarEvictionOf(index: VolumeIndex, target: Task): TaskReason | undefined {
  const { tx } = index;
  const isPlaced = (task: Task): boolean => isActive(task) && isAssigned(task);
  let exclusion: TaskReason | undefined;
  for (const task of sidecarTasksOf(tx, target).filter(isPlaced)) {
    const [service, node] = [tx.get('service', task.serviceId), tx.get('node', task.nodeId ?? '')];
    if (service === undefined || node === undefined) {
      continue;
    }
    const reason = evictionOf(index, service, task);
    if (reason !== undefined) {
      return reason;
    }
    if (![task.spec, serviceOfTask(service, task).spec.task].some((spec) => matchesPlacement(node, spec))) {
      exclusion ??= unfitReason('constraint', node, service);
    }
  }
  return exclusion;
}
