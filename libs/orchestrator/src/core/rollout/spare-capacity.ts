import type { Task } from '@skep/model';

import { ROLLOUT, wakeAt, type Ruling, type SlotInput, type TaskPlan } from '../slots/task-plan.ts';
import { isRollback, rolloutPolicy } from '../tasks/rollout-policy.ts';
import type { RolloutProgress, WatchedSlots } from './rollout-progress.ts';

/** Other services of the same deploy may use the spare capacity for a while. */
const WAIT_MS = 30_000;

const lacksCapacity = ({ status: { state, reason } }: Task): boolean =>
  (state === 'pending' && reason?.code === 'sched.resources') ||
  (state === 'new' && reason?.code === 'sched.network');

/**
 * Switches a rollout that is `start-first` only by default to `stop-first`, if no replacement fits alongside its old task.
 * Otherwise the service could be neither updated nor rolled back.
 */
export function ruleOnSpareCapacity(
  progress: RolloutProgress,
  { watched }: WatchedSlots,
  { service, nowMs }: SlotInput,
  plan: TaskPlan,
): Ruling | undefined {
  const { spec, updateStatus } = service;
  const isByDefault =
    rolloutPolicy(service).order === 'start-first' &&
    spec[isRollback(service) ? 'rollback' : 'update']?.order === undefined;
  if (!isByDefault || updateStatus === undefined || watched.some(({ isStopping }) => isStopping)) {
    return undefined;
  }
  const waiting = watched.flatMap(({ phase, next }) => (phase === 'moving' ? (next ?? []) : []));
  if (waiting.length === 0 || !waiting.every(lacksCapacity)) {
    return undefined;
  }
  // The last old task may have freed its resources just now.
  const freedAtMs = progress
    .all()
    .flatMap(({ phase, slot }) => (phase === 'done' ? slot.tasks : []))
    .map(({ endedAtMs = 0 }) => endedAtMs);
  const changedAtMs = [...freedAtMs, ...waiting.map(({ createdAtMs }) => createdAtMs)].reduce((a, b) =>
    Math.max(a, b),
  );
  if (nowMs < changedAtMs + WAIT_MS) {
    wakeAt(plan, ROLLOUT, changedAtMs + WAIT_MS);
    return undefined;
  }
  const message = `${updateStatus.message}; continuing stop-first, because no additional task fits`;
  return { updateStatus: { ...updateStatus, lacksSpareCapacity: true, message } };
}
