import { slotOrNodeOf, type Task } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { hasDiskPressure } from '../../core/tasks/disk-pressure.ts';
import { byNewest, isActive, isRunning } from '../../core/tasks/slot.ts';
import type { Demand } from './demand.ts';

/**
 * Returns the exceptions that a task gets on the node where its slot last ran, if no other node fits. Without them, a crash
 * or a reboot would take down a service that the node has accepted before.
 *
 * - Disk pressure does not count, provided nothing runs in the slot.
 * - The system reservation does not count, provided the task reserves no more than its predecessor and does not overlap
 *   with it. The reservation may have grown since the slot was placed.
 */
export function restartOf(tx: ReadTx, task: Task): Demand['restart'] {
  const others = tx
    .tasksBySlot(task.serviceId, slotOrNodeOf(task))
    .filter((other) => other.id !== task.id && other.nodeId !== undefined && other.desiredState !== 'remove')
    .filter((other) => other.jobIteration === task.jobIteration)
    .filter((other) => task.nodeId === undefined || other.nodeId === task.nodeId);
  const [last] = others.filter(({ startedAtMs }) => startedAtMs !== undefined).sort(byNewest);
  if (last?.nodeId === undefined) {
    return undefined;
  }
  const isServed = others.some((other) => isActive(other) && isRunning(other));
  const ignoresDisk = !isServed && hasDiskPressure(tx.get('node', last.nodeId));
  const ignoresReserved = (!isServed || task.desiredState === 'ready') && reservesNoMore(task, last);
  return ignoresDisk || ignoresReserved ? { nodeId: last.nodeId, ignoresDisk, ignoresReserved } : undefined;
}

function reservesNoMore(task: Task, last: Task): boolean {
  const [now, before] = [task, last].map(({ spec }) => spec.resources?.reservations);
  return (['nanoCpus', 'memoryBytes'] as const).every((key) => (now?.[key] ?? 0) <= (before?.[key] ?? 0));
}

/** Whether {@link restartOf} can help a task that was rejected with the reason `code`. */
export const mayRestart = ({ nanoCpus, memoryBytes }: Demand, code: string | undefined): boolean =>
  code === 'sched.disk' || (code !== undefined && nanoCpus + memoryBytes > 0);
