import { defined } from '@skep/kernel';
import type { Service, Task } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { planReap } from './plan-reap.ts';

/** Swarm's default, for the moments before there is a cluster object. */
const HISTORY_LIMIT_DEFAULT = 5;

/**
 * Forgets tasks of a service that are not needed any more, gives up those whose node is lost, and lets a removed
 * service go with its last task. `service` is undefined for tasks whose service is gone already. Answers when to look
 * again although nothing happens.
 */
export function reapService(
  tx: WriteTx,
  serviceId: string,
  service: Service | undefined,
): number | undefined {
  const wakeAtMs = reapTasks(tx, tx.tasksByService(serviceId), service);
  removeEmptied(tx, service);
  return wakeAtMs;
}

/** As {@link reapService}, for all tasks of one or more places. */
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
      jobIteration: service?.jobIteration,
    }),
  );
  for (const taskId of plan.orphan) {
    giveUp(tx, tx.get('task', taskId));
  }
  plan.remove.forEach((taskId) => tx.remove('task', taskId));
  return plan.wakeAtMs;
}

/** A service that is being removed goes with its last task. */
export function removeEmptied(tx: WriteTx, service: Service | undefined): void {
  if (service?.pendingDelete === true && tx.tasksByService(service.id).length === 0) {
    tx.remove('service', service.id);
  }
}

function giveUp(tx: WriteTx, task: Task | undefined): void {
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
