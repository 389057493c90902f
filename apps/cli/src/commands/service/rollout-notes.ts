import type { ServiceView } from '@skep/contract';

/** States that the task counts do not show: the old tasks still run, or a job has none to count. */
const NOTED_STATES: ReadonlySet<string> = new Set([
  'service.waiting',
  'service.blocked',
  'service.jobFailed',
  'service.runFailed',
  'service.runTimedOut',
  'service.runMissed',
  'service.runOverdue',
  'service.clockBehind',
  'service.paused',
  'service.rollbackPaused',
]);

/** Describes a rollout that does not progress or a job that failed; undefined for any other service. */
export function rolloutNote({ why }: Pick<ServiceView, 'why'>): string | undefined {
  return why !== undefined && NOTED_STATES.has(why.code) ? why.headline : undefined;
}
