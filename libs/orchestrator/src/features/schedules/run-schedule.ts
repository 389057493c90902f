import type { JobRun, ScheduleState, Service } from '@skep/model';
import { runsInProgress } from '@skep/model/schedule-labels';
import type { ReadTx, WriteTx } from '@skep/store';

import { changedFromOf } from '../../core/commands/env.ts';
import { scheduleSettingsOf } from '../../core/cron/schedule-settings.ts';
import { withRunRevision } from '../../core/revisions/revisions.ts';
import { releaseObstacleOf } from '../releases/released-revision.ts';
import { advanceSchedule, nextScheduleTime, type ScheduleFacts } from './advance.ts';
import { recordRuns, removeRecords, withoutRecordedRuns } from './run-history.ts';

export function scheduleFacts(tx: ReadTx, service: Service, nowMs: number): ScheduleFacts {
  return {
    service: withRunRevision(service),
    releaseObstacle: () => releaseObstacleOf(tx, service),
    settings: scheduleSettingsOf(service.spec.labels),
    tasks: tx.tasksByService(service.id),
    node: (id) => tx.get('node', id),
    nodes: () => tx.list('node'),
    nowMs,
  };
}

/**
 * Stores the state of a schedule. One action records a tick and starts its run, on condition that the service is
 * unchanged. A tick therefore starts at most one run. The write does not invalidate the version that a client read.
 */
export function writeSchedule(tx: WriteTx, service: Service, state: ScheduleState): Service {
  const schedule = withoutRecordedRuns(tx, service.id, state);
  const jobIteration = Math.max(service.jobIteration ?? 0, runsInProgress(state)[0]?.number ?? 0);
  return tx.update('service', { ...service, changedFrom: changedFromOf(service), schedule, jobIteration });
}

export interface ScheduleStep {
  /**
   * The tasks of the service must wait until this pass is committed. A pass can span several log entries, so a task
   * could otherwise be created for a run whose start is rejected.
   */
  readonly mustCommit: boolean;
  readonly wakeAtMs?: number | undefined;
}

/** The part of a reconcile pass that starts and ends the runs of a scheduled job. */
export function runSchedule(tx: WriteTx, service: Service): ScheduleStep {
  const { id, schedule } = service;
  if (schedule === undefined) {
    return { mustCommit: false };
  }
  if (service.pendingDelete === true) {
    return { mustCommit: removeRecords(tx, id, schedule.runCount) };
  }
  if (service.stopped !== undefined) {
    recordRuns(tx, id, schedule);
    return { mustCommit: false };
  }
  const facts = scheduleFacts(tx, service, tx.nowMs);
  const next = advanceSchedule(schedule, facts);
  if (next !== schedule) {
    writeSchedule(tx, service, next);
    const stateBefore = (run: JobRun) => schedule.runs.find(({ number }) => number === run.number)?.state;
    next.runs.filter((run) => run.state !== stateBefore(run)).forEach((run) => recordEvent(tx, service, run));
  }
  recordRuns(tx, id, schedule);
  return { mustCommit: next !== schedule, wakeAtMs: nextScheduleTime(next, facts.settings) };
}

const EVENT_SEVERITIES: Partial<Record<JobRun['state'], 'warning' | 'error'>> = {
  failed: 'error',
  'timed-out': 'error',
  missed: 'error',
  skipped: 'warning',
};

function recordEvent(tx: WriteTx, { id, spec }: Service, { number, state, error = state }: JobRun): void {
  const severity = EVENT_SEVERITIES[state];
  if (severity !== undefined) {
    tx.record({
      type: 'event',
      atMs: tx.nowMs,
      action: `run.${state}`,
      severity,
      target: { kind: 'service', id, name: spec.name },
      message: `${spec.name}: run ${String(number)}: ${error}`,
      attributes: { run: String(number) },
    });
  }
}
