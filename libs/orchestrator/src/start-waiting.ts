import { effectiveStopGraceNs, type Service, type Task } from '@skep/model';

import { rolloutPolicy } from './rollout-policy.ts';
import { isAlive, isWanted, type SlotFacts } from './slot.ts';
import { STOP_WAIT_EXTRA_MS } from './slot-upkeep.ts';
import { wakeAt, type TaskPlan } from './task-plan.ts';

const isWaiting = (task: Task): boolean => task.desiredState === 'ready' && isAlive(task);

/**
 * Starts tasks that are prepared and waiting: when their restart delay is over and the task before them in the slot
 * has stopped. A predecessor that does not stop is waited for no longer than its grace period and a minute.
 */
export function startWaiting(
  facts: SlotFacts,
  context: { readonly service: Service; readonly nowMs: number; readonly plan: TaskPlan },
): void {
  const { service, nowMs, plan } = context;
  if (!facts.current.some(isWaiting) && !facts.outdated.some(isWaiting)) {
    return;
  }
  const isHeld = facts.isOnFullDisk === true && rolloutPolicy(service).order !== 'start-first';
  for (const task of isHeld ? [] : [...facts.current, ...facts.outdated].filter(isWaiting)) {
    const startAfterMs = task.startAfterMs ?? 0;
    if (startAfterMs > nowMs) {
      wakeAt(plan, startAfterMs);
      continue;
    }
    const patienceMs = effectiveStopGraceNs(service.spec.task.container) / 1e6 + STOP_WAIT_EXTRA_MS;
    // A predecessor on a full disk is stopped long after its replacement was created.
    const stopTimes = facts.stopping.map((old) => (isWanted(old) ? nowMs : old.updatedAtMs));
    const waitEndMs = Math.max(task.createdAtMs, startAfterMs, ...stopTimes) + patienceMs;
    if (facts.stopping.length > 0 && nowMs < waitEndMs) {
      wakeAt(plan, waitEndMs);
      continue;
    }
    plan.start.push(task.id);
  }
}
