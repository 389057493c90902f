import { compareTaskStates, type Task } from '@skep/model';

/** These waits end without user action. */
const IN_PROGRESS = new Set(['sched.volumeMoving', 'sched.volumeRestoring', 'sched.volumeSearching']);
/** The node can become fit, for example when the previous task releases its memory or its port. */
const UNDECIDED = 'sched.volumeNodeUnfit';

/** Whether the scheduler holds a task back because of a volume. */
export function isWaitingForVolume({ status }: Task): boolean {
  return status.state === 'pending' && status.reason?.code.startsWith('sched.volume') === true;
}

/** Returns a task that waits for a volume, preferring one that is blocked until a user acts. */
export function volumeWaitOf(
  tasks: readonly Task[],
): { readonly task: Task; readonly isBlocked: boolean } | undefined {
  const waits = tasks
    .filter((task) => isWaitingForVolume(task) && compareTaskStates(task.desiredState, 'running') <= 0)
    .filter(({ status }) => status.reason?.code !== UNDECIDED)
    .map((task) => ({ task, isBlocked: !IN_PROGRESS.has(task.status.reason?.code ?? '') }));
  return waits.find(({ isBlocked }) => isBlocked) ?? waits[0];
}
