import { SCHEDULE_LABELS } from './schedule-labels.ts';
import type { ServiceSpec } from './service.ts';

/**
 * Returns how many tasks must complete in one run of a replicated job, or 1 for other modes. A scheduled job runs at
 * least one, because files for swarm-cronjob set `replicas: 0` to prevent a run at deploy time.
 */
export function completionsOf({ mode, labels }: Pick<ServiceSpec, 'mode' | 'labels'>): number {
  const count = mode.type === 'replicated-job' ? mode.totalCompletions : 1;
  return labels?.[SCHEDULE_LABELS.cron] === undefined ? count : Math.max(1, count);
}
