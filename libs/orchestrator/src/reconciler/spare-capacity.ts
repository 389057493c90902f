import type { Task } from '@skep/model';

import type { RolloutProgress, WatchedSlots } from './rollout-progress.ts';
import type { Rollout } from './rollout.ts';
import { wakeRollout } from './task-plan.ts';

/** Other services of the same deploy may use the spare capacity for a while. */
const WAIT_MS = 30_000;

const lacksCapacity = ({ status: { state, reason } }: Task): boolean =>
  (state === 'pending' && reason?.code === 'sched.resources') ||
  (state === 'new' && reason?.code === 'sched.network');

/**
 * Switches a rollout that is `start-first` only by default to `stop-first`, if no replacement fits alongside its old task.
 * Otherwise the service could be neither updated nor rolled back. Returns true if it did.
 */
export function switchToStopFirst(
  progress: RolloutProgress,
  { watched }: WatchedSlots,
  rollout: Rollout,
): boolean {
  const { service, policy, plan, nowMs } = rollout;
  const { spec, updateStatus } = service;
  const isByDefault =
    policy.order === 'start-first' && spec[rollout.isRollback ? 'rollback' : 'update']?.order === undefined;
  if (!isByDefault || updateStatus === undefined || watched.some(({ facts }) => facts.stopping.length > 0)) {
    return false;
  }
  const waiting = watched.flatMap(({ phase, facts }) => (phase === 'moving' ? facts.current : []));
  if (waiting.length === 0 || !waiting.every(lacksCapacity)) {
    return false;
  }
  // The last old task may have freed its resources just now.
  const freedAtMs = progress
    .all()
    .flatMap(({ phase, facts }) => (phase === 'done' ? facts.slot.tasks : []))
    .map(({ endedAtMs = 0 }) => endedAtMs);
  const changedAtMs = [...freedAtMs, ...waiting.map(({ createdAtMs }) => createdAtMs)].reduce((a, b) =>
    Math.max(a, b),
  );
  if (nowMs < changedAtMs + WAIT_MS) {
    wakeRollout(plan, changedAtMs + WAIT_MS);
    return false;
  }
  plan.updateStatus = {
    ...updateStatus,
    lacksSpareCapacity: true,
    message: `${updateStatus.message}; continuing stop-first, because no additional task fits`,
  };
  return true;
}
