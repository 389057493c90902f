import { compareTaskStates, type Service, type Task } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { isKnownStopped } from '../../core/reaper/plan-reap.ts';
import { markOrphaned } from '../../core/reaper/reap-service.ts';
import { isActive, isAlive } from '../../core/tasks/slot.ts';
import { evictionOf } from '../../storage/copies/holds.ts';
import type { VolumeIndex } from '../../storage/copies/volume-index.ts';
import { stepTimeoutMs } from './plan-run.ts';
import { stepGroupOf } from './step-tasks.ts';

const isOfRun = (service: Service | undefined, task: Task): boolean =>
  service?.preStart?.steps.some(({ taskId }) => taskId === task.id) === true;

/** A step of a superseded release may finish, because an interrupted migration can leave a schema half changed. */
function mayContinue(service: Service, task: Task, volumes: VolumeIndex): boolean {
  const run = service.preStart;
  return (
    service.id === task.oneOff?.serviceId &&
    service.stopped === undefined &&
    run?.isAbandoned !== true &&
    (isOfRun(service, task)
      ? run?.state !== 'failed'
      : compareTaskStates(task.status.state, 'starting') >= 0) &&
    evictionOf(volumes, service, task) === undefined
  );
}

/**
 * Stops the step tasks that must not continue, and removes the ended ones of earlier runs, whose logs the nodes retain.
 * A task on a node that is down stays alive until the node returns, is removed or is declared powered off, or its lease expires.
 */
export function superviseSteps(tx: WriteTx, serviceName: string, volumes: VolumeIndex): void {
  const service = tx.byName('service', serviceName);
  for (const task of tx.tasksByService(stepGroupOf(serviceName))) {
    const node = tx.get('node', task.nodeId ?? '');
    if (!isAlive(task) && !isOfRun(service, task)) {
      tx.remove('task', task.id);
    } else if (isAlive(task) && isKnownStopped(task, node)) {
      tx.patch('task', task.id, { desiredState: 'shutdown' });
      markOrphaned(tx, task);
    } else if (isActive(task) && isOver(service, task, { volumes, nowMs: tx.nowMs })) {
      tx.patch('task', task.id, { desiredState: 'shutdown' });
    }
  }
}

function isOver(
  service: Service | undefined,
  task: Task,
  { volumes, nowMs }: { readonly volumes: VolumeIndex; readonly nowMs: number },
): boolean {
  return (
    service === undefined ||
    !isAlive(task) ||
    nowMs >= task.createdAtMs + stepTimeoutMs(service) ||
    !mayContinue(service, task, volumes)
  );
}
