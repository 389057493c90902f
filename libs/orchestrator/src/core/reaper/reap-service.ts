import { defined } from '@skep/kernel';
import type { Service, Task } from '@skep/model';
import { runsInProgress } from '@skep/model/schedule-labels';
import type { WriteTx } from '@skep/store';

import { runsAtMostOnce } from '../failover/start-gates.ts';
import { planReap } from './plan-reap.ts';

/** Swarm's default. Applies until the cluster object exists. */
const HISTORY_LIMIT_DEFAULT = 5;

/**
 * Runs the task reaper for a service, and deletes a removed service together with its last task. `service` is undefined
 * if it has already been deleted. Returns when the next pass is due.
 */
export function reapService(
  tx: WriteTx,
  serviceId: string,
  service: Service | undefined,
): number | undefined {
  const wakeAtMs = reapTasks(tx, tx.tasksByService(serviceId), service);
  removeServiceIfEmpty(tx, service);
  return wakeAtMs;
}

/** Like {@link reapService}, for all tasks of one or more slots. */
export function reapTasks(
  tx: WriteTx,
  tasks: readonly Task[],
  service: Service | undefined,
): number | undefined {
  const plan = planReap(
    defined({
      tasks,
      node: (id) => tx.get('node', id),
      historyLimit: tx.cluster()?.spec.orchestration.taskHistoryRetentionLimit ?? HISTORY_LIMIT_DEFAULT,
      nowMs: tx.nowMs,
      isAtMostOnce: service && runsAtMostOnce(tx, service),
      jobIteration: service?.jobIteration,
      openRuns: runsInProgress(service?.schedule).map(({ number }) => number),
    }),
  );
  for (const taskId of plan.orphan) {
    markOrphaned(tx, tx.get('task', taskId));
  }
  plan.remove.forEach((taskId) => tx.remove('task', taskId));
  return plan.wakeAtMs;
}

/** Deletes a service that is pending deletion once it has no tasks. */
export function removeServiceIfEmpty(tx: WriteTx, service: Service | undefined): void {
  if (service?.pendingDelete === true && !tx.hasTask(service.id)) {
    tx.remove('service', service.id);
  }
}

export function markOrphaned(tx: WriteTx, task: Task | undefined): void {
  if (task !== undefined) {
    tx.setTaskStatus(task.id, {
      ...task.status,
      state: 'orphaned',
      atMs: tx.nowMs,
      message: 'node is down or was removed',
      reason: { code: 'node.down', params: { node: task.nodeId ?? '' } },
    });
  }
}
