import { formatDurationMs } from '@skep/kernel';
import {
  recordExit,
  crashLoopOf,
  effectiveRestartPolicy,
  type CrashLoop,
  type Service,
  type Task,
  type TaskReason,
} from '@skep/model';

type Policy = ReturnType<typeof effectiveRestartPolicy>;

/** The default retries of a scheduled job. A run that retried forever would never fail, and would block later runs. */
const SCHEDULED_ATTEMPTS = 3;

export type RestartDecision =
  | {
      readonly action: 'restart';
      readonly delayMs: number;
      readonly restarts: NonNullable<Task['restarts']>;
      readonly loop: CrashLoop;
      readonly reason?: TaskReason;
    }
  /** The slot stays empty: the restart condition does not match. */
  | { readonly action: 'leave' }
  /** The slot stays empty: `maxAttempts` is reached. */
  | { readonly action: 'give-up'; readonly attempts: number };

/**
 * Decides whether a task that exited is replaced by a new task in the same slot. Attempts are counted per window, and a
 * window of 0 never expires. Swarm uses a sliding window. This one starts at its first restart, so a counter on the
 * task is enough and survives failover.
 */
export function decideRestart(service: Service, task: Task, nowMs: number): RestartDecision {
  const policy = effectiveRestartPolicy(service.spec.task.restart);
  if (!isRestartable(service, policy, task)) {
    return { action: 'leave' };
  }
  const previous = restartsInWindow(policy, task, nowMs);
  const attempts =
    policy.maxAttempts === 0 && service.schedule !== undefined ? SCHEDULED_ATTEMPTS : policy.maxAttempts;
  if (attempts > 0 && previous.count >= attempts) {
    return { action: 'give-up', attempts };
  }
  const restarts = { count: previous.count + 1, sinceMs: previous.sinceMs };
  const delayMs = policy.delayNs / 1e6;
  const loop = recordExit(task.loop, { atMs: nowMs, exitCode: task.status.container?.exitCode });
  if (crashLoopOf({ loop }, nowMs) === undefined) {
    return { action: 'restart', delayMs, restarts, loop };
  }
  const params = {
    n: String(loop.count),
    t: formatDurationMs(nowMs - loop.sinceMs),
    d: formatDurationMs(delayMs),
    ...(task.status.state === 'rejected' ? { rejections: String(loop.count) } : {}),
  };
  return { action: 'restart', delayMs, restarts, loop, reason: { code: 'run.crashloop', params } };
}

function isRestartable(service: Service, policy: Policy, task: Task): boolean {
  const isJob = service.spec.mode.type === 'replicated-job' || service.spec.mode.type === 'global-job';
  const isDone = task.status.state === 'complete';
  switch (policy.condition) {
    case 'none':
      return false;
    case 'on-failure':
      return !isDone;
    case 'any':
      return !(isJob && isDone);
  }
}

/** Whether a task exited with code 0 and its service does not expect it to keep running. */
export function hasSucceeded(service: Service, task: Task): boolean {
  return (
    task.status.state === 'complete' &&
    !isRestartable(service, effectiveRestartPolicy(service.spec.task.restart), task)
  );
}

/** Whether a task was shut down with its stack before it could finish. */
export function wasInterrupted(service: Service, task: Task): boolean {
  return task.isInterrupted === true && !hasSucceeded(service, task);
}

function restartsInWindow(policy: Policy, task: Task, nowMs: number): NonNullable<Task['restarts']> {
  const { restarts } = task;
  const isExpired =
    policy.windowNs > 0 && restarts !== undefined && nowMs - restarts.sinceMs > policy.windowNs / 1e6;
  return restarts === undefined || isExpired ? { count: 0, sinceMs: nowMs } : restarts;
}

/** Whether a task is rescheduled when its node is down, is drained or violates a constraint. */
export function isReplaceable(service: Service): boolean {
  return effectiveRestartPolicy(service.spec.task.restart).condition !== 'none';
}

/** Whether a node has rejected a task for a cause that may pass without a change of the spec. */
export function mayHeal({ status }: Task): boolean {
  return (
    status.state === 'rejected' &&
    /^(image\.|start\.(mount|volume|plugin|port|log)$)/.test(status.reason?.code ?? '')
  );
}
