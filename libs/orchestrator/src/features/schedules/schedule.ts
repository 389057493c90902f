import { SwarmError } from '@skep/kernel';
import { isJobMode, type JobRun, type ScheduleSettings, type ScheduleState, type Service } from '@skep/model';
import { isAheadOfClock, runsInProgress } from '@skep/model/schedule-labels';
import type { ReadTx, WriteTx } from '@skep/store';

import { ticksFrom } from '../../core/cron/cron.ts';
import { scheduleSettingsOf } from '../../core/cron/schedule-settings.ts';
import { promoteJob } from '../releases/released-revision.ts';
import { assertNotStopped } from '../releases/stopped-service.ts';
import { obstacleOf, startRun, withCancelledRuns } from './advance.ts';
import { runHistoryOf } from './run-history.ts';
import { scheduleFacts, writeSchedule } from './run-schedule.ts';
import { withNextTick } from './schedule-labels.ts';

const NEXT_TICKS_SHOWN = 5;

/** @throws SwarmError `failed_precondition` if the service is not a scheduled job. */
function requireSchedule({ spec, schedule }: Service): ScheduleState {
  if (schedule === undefined) {
    const remedy = isJobMode(spec.mode)
      ? `add one with "swarm service update --schedule CRON ${spec.name}"`
      : 'only a job can have one';
    throw new SwarmError('failed_precondition', `service ${spec.name} has no schedule; ${remedy}`);
  }
  return schedule;
}

export interface ScheduleDescription extends ScheduleSettings, Pick<ScheduleState, 'suspended'> {
  readonly nextTicksMs: number[];
  readonly runs: JobRun[];
}

/** Returns the settings of a schedule, its next ticks and its history. */
export function describeSchedule(tx: ReadTx, service: Service): ScheduleDescription {
  const { suspended, nextTickMs } = requireSchedule(service);
  const settings = scheduleSettingsOf(service.spec.labels);
  return {
    ...settings,
    ...(suspended === undefined ? {} : { suspended }),
    nextTicksMs: service.stopped === undefined ? ticksFrom(settings, nextTickMs, NEXT_TICKS_SHOWN) : [],
    runs: runHistoryOf(tx, service),
  };
}

/**
 * Starts a run now, also while the schedule is suspended. The concurrency policy applies.
 * @throws SwarmError `failed_precondition` if the policy allows no further run, or the job is not released.
 */
export function runNow(tx: WriteTx, stored: Service, by: string): Service {
  // A client can learn that a deployment is live before the release controller does.
  const service = promoteJob(tx, stored);
  const state = requireSchedule(service);
  assertNotStopped(service, `run ${service.spec.name}`);
  const facts = scheduleFacts(tx, service, tx.nowMs);
  const unreleased = facts.releaseObstacle();
  if (unreleased !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `cannot run ${service.spec.name}: ${unreleased}; wait until the deploy is live, or deploy a corrected file`,
    );
  }
  const obstacle = obstacleOf(state, facts.settings);
  if (obstacle !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `cannot run ${service.spec.name}: ${obstacle}; wait, cancel with "swarm schedule cancel ${service.spec.name}", or set the concurrency policy to replace`,
    );
  }
  return writeSchedule(tx, service, startRun(state, { trigger: 'manual', by }, facts));
}

/**
 * Stops the run `number`, or all runs in progress. The schedule continues.
 * @throws SwarmError `failed_precondition` if no such run is in progress.
 */
export function cancelRun(tx: WriteTx, service: Service, number?: number): Service {
  const state = requireSchedule(service);
  const runs = runsInProgress(state).filter((run) => number === undefined || run.number === number);
  if (runs.length === 0) {
    const { name } = service.spec;
    const which = number === undefined ? 'no run' : `no run ${String(number)}`;
    throw new SwarmError(
      'failed_precondition',
      `${name} has ${which} in progress; see "swarm schedule history ${name}"`,
    );
  }
  return writeSchedule(tx, service, withCancelledRuns(state, runs, scheduleFacts(tx, service, tx.nowMs)));
}

/** Stops the ticks of a schedule. A run that is in progress continues. */
export function suspendSchedule(tx: WriteTx, service: Service, by: string): Service {
  const state = requireSchedule(service);
  const suspended = state.suspended ?? { by, sinceMs: tx.nowMs };
  return writeSchedule(tx, service, withNextTick({ ...state, suspended }, service.spec, tx.nowMs));
}

/** Continues a schedule with its next tick. It also forgets a last tick that a wrong clock put far into the future. */
export function resumeSchedule(tx: WriteTx, service: Service): Service {
  const { suspended, ...state } = requireSchedule(service);
  const isAhead = isAheadOfClock(state, tx.nowMs);
  if (suspended === undefined && !isAhead) {
    return service;
  }
  return writeSchedule(
    tx,
    service,
    withNextTick(isAhead ? { ...state, lastTickMs: tx.nowMs } : state, service.spec, tx.nowMs),
  );
}
