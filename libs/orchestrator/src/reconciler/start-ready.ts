import { effectiveStopGraceNs, type Task } from '@skep/model';

import { isAlive, isActive, type SlotFacts } from '../tasks/slot.ts';
import { STOP_WAIT_EXTRA_MS } from './reconcile-slot.ts';
import { isPreparedRetry } from './retry-queue.ts';
import { rolloutPolicy } from './rollout-policy.ts';
import { wakeAt, type ReconcileInput, type TaskPlan } from './task-plan.ts';

/** A blocker can belong to another slot or service, whose changes do not trigger a pass. */
const BLOCKER_POLL_MS = 2_000;

const isWaiting = (task: Task): boolean => task.desiredState === 'ready' && isAlive(task);

/**
 * Starts prepared tasks whose restart delay has elapsed and whose predecessor has stopped. The wait for the predecessor
 * times out after its grace period plus {@link STOP_WAIT_EXTRA_MS}, unless the service runs at most once.
 */
export function startReadyTasks(
  facts: SlotFacts,
  { service, nowMs, startBlocker }: Pick<ReconcileInput, 'service' | 'nowMs' | 'startBlocker'>,
  plan: TaskPlan,
): void {
  if (!facts.current.some(isWaiting) && !facts.outdated.some(isWaiting)) {
    return;
  }
  const hasOld = facts.outdated.length > 0 || facts.isFallingBack === true;
  const isBehindOld = hasOld && rolloutPolicy(service).order === 'stop-first';
  const isBehindNew =
    isBehindOld && facts.current.some((task) => task.desiredState === 'running' && isAlive(task));
  for (const task of [...facts.current, ...facts.outdated].filter(isWaiting)) {
    const startAfterMs = task.startAfterMs ?? 0;
    if (startAfterMs > nowMs) {
      wakeAt(plan, startAfterMs);
      continue;
    }
    const timeoutMs = effectiveStopGraceNs(service.spec.task.container) / 1e6 + STOP_WAIT_EXTRA_MS;
    // A predecessor is stopped only after its replacement was prepared, which can take long.
    const stopTimes = facts.stopping.map((old) => (isActive(old) ? nowMs : old.updatedAtMs));
    const deadlineMs = Math.max(task.createdAtMs, startAfterMs, ...stopTimes) + timeoutMs;
    if (facts.stopping.length > 0 && nowMs < deadlineMs) {
      wakeAt(plan, deadlineMs);
      continue;
    }
    const reason = startBlocker?.(task);
    if (reason !== undefined) {
      plan.explain.push({ taskId: task.id, reason });
      wakeAt(plan, nowMs + BLOCKER_POLL_MS);
    } else if (facts.outdated.includes(task) ? !isBehindNew : !isBehindOld) {
      plan.start.push(task.id);
    } else if (isPreparedRetry(task)) {
      wakeAt(plan, nowMs + BLOCKER_POLL_MS);
    }
  }
}
