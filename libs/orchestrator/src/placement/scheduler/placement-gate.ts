import { isLostTask, type Service, type Task, type TaskReason } from '@skep/model';
import { taskRoleOf } from '@skep/model/staged-update';
import { type ReadTx } from '@skep/store';

import { startGate } from '../../core/failover/start-gates.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import { type Explanation } from './explain.ts';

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
    const original =
      task.slot === 0 || task.isChallenger === true
        ? undefined
        : tx.tasksBySlot(service.id, task.slot).find(isOriginal);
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
