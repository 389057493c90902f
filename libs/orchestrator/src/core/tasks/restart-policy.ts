import { formatDurationMs } from '@skep/kernel';
import { isJobMode, type CrashLoop, type Service, type Task, type TaskReason } from '@skep/model';
import { crashLoopOf, recordExit } from '@skep/model/crash-loop';
import { effectiveRestartPolicy } from '@skep/model/defaults';

type Policy = ReturnType<typeof effectiveRestartPolicy>;

/** The default retries of work that runs to completion. Each attempt can repeat its side effects. */
const JOB_ATTEMPTS = 3;

export interface RestartContext {
  readonly nowMs: number;
  /** Whether another service waits for the completion of this one. */
  readonly isAwaited?: () => boolean;
}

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
export function decideRestart(service: Service, task: Task, context: RestartContext): RestartDecision {
  const { nowMs } = context;
  const policy = effectiveRestartPolicy(service.spec.task.restart);
  if (!isRestartable(service, policy, task)) {
    return { action: 'leave' };
  }
  // Docker's clients send 0 for a limit that is not set.
  const hasDefaultLimit = policy.maxAttempts === 0 && runsToCompletion(service, task, context);
  const previous = restartsInWindow(hasDefaultLimit ? { ...policy, windowNs: 0 } : policy, task, nowMs);
  const attempts = hasDefaultLimit ? JOB_ATTEMPTS : policy.maxAttempts;
  // A missing image has no side effects. A scheduled run must end anyway, or it would block the later ones.
  const isCounted = !(hasDefaultLimit && mayHeal(task) && service.schedule === undefined);
  if (isCounted && attempts > 0 && previous.count >= attempts) {
    return { action: 'give-up', attempts };
  }
  const restarts = { count: previous.count + Number(isCounted), sinceMs: previous.sinceMs };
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

/**
 * Whether a service is known to run to completion. The condition `on-failure` alone does not show that, because servers have
 * it too. A slot that has reached the default limit stays failed when the services that waited for it are removed.
 */
function runsToCompletion(service: Service, { status, spec }: Task, { isAwaited }: RestartContext): boolean {
  const hasGivenUp = status.reason?.code === 'run.maxattempts' && (spec.restart?.maxAttempts ?? 0) === 0;
  const isOneShot = service.spec.task.restart?.condition === 'on-failure';
  return isJobMode(service.spec.mode) || (isOneShot && (hasGivenUp || isAwaited?.() === true));
}

function isRestartable(service: Service, policy: Policy, task: Task): boolean {
  const isDone = task.status.state === 'complete';
  switch (policy.condition) {
    case 'none':
      return false;
    case 'on-failure':
      return !isDone;
    case 'any':
      return !(isJobMode(service.spec.mode) && isDone);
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
