import type { ServiceView } from '@skep/contract';

/** States that the task counts do not show or do not explain. */
const NOTED_STATES: ReadonlySet<string> = new Set([
  'service.waiting',
  'service.blocked',
  'service.preStart',
  'service.preStartDelayed',
  'service.preStartFailed',
  'service.unplaced',
  'service.pullFailed',
  'service.startFailed',
  'service.jobFailed',
  'service.runFailed',
  'service.runTimedOut',
  'service.runMissed',
  'service.runOverdue',
  'service.clockBehind',
  'service.paused',
  'service.rollbackPaused',
]);

/** Describes a stalled rollout, tasks that cannot start or a failed job; undefined for any other service. */
export function rolloutNote({ why }: Pick<ServiceView, 'why'>): string | undefined {
  return why !== undefined && NOTED_STATES.has(why.code) ? why.headline : undefined;
}
