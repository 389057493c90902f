import type { TaskStatus } from '@skep/model';

/**
 * The status message from which a restarted swarmd learns that `post_start` has run. It is frozen: 0.2.0 writes and reads it, and
 * rejects a status with a new field.
 */
export const POST_START_DONE = 'post_start has ended, waits for its health check';

export function isPostStartDone({ message, reason }: Pick<TaskStatus, 'message' | 'reason'>): boolean {
  return (
    message === POST_START_DONE ||
    ['start.listen', 'start.sidecar', 'run.readiness'].includes(reason?.code ?? '')
  );
}
