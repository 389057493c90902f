import type { TaskStatus } from '@skep/model';

/** The status message from which a restarted swarmd learns that `post_start` has run. It is stored, so it must not change. */
export const POST_START_DONE = 'post_start has ended, waits for its health check';

export function isPostStartDone({ message, reason }: Pick<TaskStatus, 'message' | 'reason'>): boolean {
  return (
    // oxlint-disable-next-line skep/no-text-matching -- this stored status has no reason code
    message === POST_START_DONE ||
    ['start.listen', 'start.sidecar', 'run.readiness'].includes(reason?.code ?? '')
  );
}
