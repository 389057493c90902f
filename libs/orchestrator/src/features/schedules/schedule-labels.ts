import { defined, isDeepEqual } from '@skep/kernel';
import {
  splitCronZone,
  isJobMode,
  type JobRun,
  type ScheduleState,
  type Service,
  type ServiceSpec,
} from '@skep/model';
import { SCHEDULE_LABELS } from '@skep/model/schedule-labels';
import type { WriteTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';
import { nextTick } from '../../core/cron/cron.ts';
import {
  scheduleLabelProblem,
  scheduleLabelsOf,
  scheduleSettingsOf,
} from '../../core/cron/schedule-settings.ts';
import { isActive } from '../../core/tasks/slot.ts';
import { QUARANTINE_ACTOR, isInQuarantinedStack } from '../releases/quarantined-service.ts';

type Labels = ServiceSpec['labels'];

const isSameSchedule = (a: Labels, b: Labels): boolean =>
  isDeepEqual(scheduleLabelsOf(a), scheduleLabelsOf(b));

/**
 * Validates the schedule labels. Unchanged labels pass; see `assertRules`.
 * @throws SwarmError `invalid_argument`.
 */
export function assertSchedule(spec: ServiceSpec, before: Service | undefined): void {
  if (isSameSchedule(spec.labels, before?.spec.labels)) {
    return;
  }
  const hasSchedule = spec.labels?.[SCHEDULE_LABELS.cron] !== undefined;
  if (!hasSchedule && before?.schedule !== undefined) {
    throw invalidField(
      'labels',
      `label ${SCHEDULE_LABELS.cron} cannot be removed, because a job without a schedule runs at once; set it to "manual", or remove the service`,
    );
  }
  const problem = scheduleLabelProblem(spec.labels);
  if (problem !== undefined) {
    throw invalidField(`labels.${problem.label}`, problem.message);
  }
  if (hasSchedule && !isJobMode(spec.mode)) {
    throw invalidField(
      'mode',
      `a ${spec.mode.type} service cannot have a schedule; create it with the mode replicated-job or global-job`,
    );
  }
  if (hasSchedule) {
    assertOneTimeZone(spec.labels);
  }
}

function assertOneTimeZone(labels: Labels = {}): void {
  const text = labels[SCHEDULE_LABELS.cron] ?? '';
  const { timeZone } = splitCronZone(text);
  const labelled = labels[SCHEDULE_LABELS.timeZone];
  if (timeZone !== undefined && labelled !== undefined && timeZone !== labelled) {
    throw invalidField(
      `labels.${SCHEDULE_LABELS.timeZone}`,
      `the schedule has two time zones, ${timeZone} and ${labelled}; remove one`,
    );
  }
}

/** Returns the state with its first tick after now. Earlier ticks neither run nor count as missed. */
export function withNextTick(state: ScheduleState, { labels }: ServiceSpec, nowMs: number): ScheduleState {
  const lastTickMs = Math.max(nowMs, state.lastTickMs ?? 0);
  const nextTickMs =
    state.suspended === undefined ? nextTick(scheduleSettingsOf(labels), lastTickMs) : undefined;
  return defined<ScheduleState>({ ...state, lastTickMs, nextTickMs });
}

/** Returns the field `schedule` of a service that gets a validated spec. It is absent if the job has no schedule. */
export function scheduleField(tx: WriteTx, spec: ServiceSpec, before?: Service): Pick<Service, 'schedule'> {
  const { schedule } = before ?? {};
  if (spec.labels?.[SCHEDULE_LABELS.cron] === undefined || isSameSchedule(spec.labels, before?.spec.labels)) {
    return schedule === undefined ? {} : { schedule };
  }
  const suspension = isInQuarantinedStack(tx, spec)
    ? { suspended: { by: QUARANTINE_ACTOR, sinceMs: tx.nowMs } }
    : {};
  const [was, is] = [scheduleSettingsOf(before?.spec.labels), scheduleSettingsOf(spec.labels)];
  return schedule !== undefined && was.cron === is.cron && was.timeZone === is.timeZone
    ? { schedule }
    : { schedule: withNextTick(schedule ?? { ...firstState(tx, before), ...suspension }, spec, tx.nowMs) };
}

/** A job that gets a schedule while it runs keeps that run. */
function firstState(tx: WriteTx, job: Service | undefined): ScheduleState {
  const number = job?.jobIteration ?? 0;
  const isRunning =
    job !== undefined &&
    tx.tasksByService(job.id).some((task) => task.jobIteration === number && isActive(task));
  const run: JobRun = { number, trigger: 'manual', state: 'running', startedAtMs: tx.nowMs };
  return { runCount: number, runs: isRunning ? [run] : [] };
}
