import { defaultApplied } from '../default-applied.ts';
import type { MigrationStep } from '../migration.ts';

/**
 * Suspends a scheduled job that was scaled to 0. Before 0.4.0 it ran no task, and now it would run one. The audit chain
 * shows which rule the job has followed, because it starts when all managers have 0.4.0.
 */
export const stoppedJobs: MigrationStep = {
  run(draft) {
    for (const service of draft.hasAuditChain ? [] : draft.list('service')) {
      const { mode, name } = service.spec;
      const isStopped = mode.type === 'replicated-job' && mode.totalCompletions === 0;
      if (isStopped && service.schedule !== undefined && service.schedule.suspended === undefined) {
        const { nextTickMs: _nextTickMs, ...schedule } = service.schedule;
        const suspended = { by: 'upgrade', sinceMs: draft.nowMs };
        draft.put('service', { ...service, schedule: { ...schedule, suspended } });
        const effect = `${name} is suspended, because it has 0 replicas and would now run one task`;
        draft.record(defaultApplied({ kind: 'service', id: service.id, name }, 'schedule', effect));
      }
    }
  },
};
