import { SCHEDULE_DEFAULTS, SCHEDULE_LABELS, type ServiceSpec } from '@skep/model';

import type { Command } from '../command.ts';
import { changeLabels } from './change-labels.ts';

export interface ScheduleFlags {
  readonly schedule?: string;
  readonly scheduleTimezone?: string;
  readonly scheduleConcurrency?: string;
  readonly scheduleDeadline?: string;
  /** False for `--no-schedule-timeout`. */
  readonly scheduleTimeout?: string | false;
}

export function addScheduleFlags(command: Command): Command {
  const { timeZone, concurrency, deadline } = SCHEDULE_DEFAULTS;
  return command
    .option(
      '--schedule <cron>',
      'run the job on a cron schedule such as "30 3 * * *", or only on request with "manual"',
    )
    .option('--schedule-timezone <name>', `time zone of the schedule (default: ${timeZone})`)
    .option(
      '--schedule-concurrency <allow|forbid|replace>',
      `policy for a run that is due while another is in progress (default: ${concurrency})`,
    )
    .option(
      '--schedule-deadline <duration>',
      `how late a run may start before it is missed (default: ${deadline})`,
    )
    .option('--schedule-timeout <duration>', 'stop a run after this time (default: no timeout)')
    .option('--no-schedule-timeout', 'remove the timeout of runs');
}

/** Sets the schedule labels. The manager validates them. */
export function applyScheduleFlags(spec: ServiceSpec, flags: ScheduleFlags): ServiceSpec {
  return changeLabels(spec, {
    [SCHEDULE_LABELS.cron]: flags.schedule,
    [SCHEDULE_LABELS.timeZone]: flags.scheduleTimezone,
    [SCHEDULE_LABELS.concurrency]: flags.scheduleConcurrency,
    [SCHEDULE_LABELS.deadline]: flags.scheduleDeadline,
    [SCHEDULE_LABELS.timeout]: flags.scheduleTimeout,
  });
}
