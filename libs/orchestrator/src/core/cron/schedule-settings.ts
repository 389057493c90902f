import { defined, errorMessage } from '@skep/kernel';
import { splitCronZone, type ScheduleSettings, type ServiceSpec } from '@skep/model';
import { MANUAL_SCHEDULE, SCHEDULE_LABELS } from '@skep/model/schedule-labels';
import { SETTINGS, labelProblems, settingGroupOf, settingText, settingValue } from '@skep/model/settings';

import { intervalMsOf, nextTick } from './cron.ts';

type Labels = ServiceSpec['labels'];

const CRON_LENGTH_MAX = 256;
const DURATION_MS_MAX = 30 * 86_400_000;
/** Any fixed time serves to find an expression that never matches, because expressions have no year. */
const PROBE_MS = 1_767_225_600_000;
const CRON_HINT =
  'use five fields (minute, hour, day of month, month, day of week) such as "30 3 * * *", a macro such as @daily, or "manual"';

/** Returns the settings in labels that {@link scheduleLabelProblem} has accepted. */
export function scheduleSettingsOf(labels: Labels = {}): ScheduleSettings {
  const { cron, timeZone } = splitCronZone(labels[SCHEDULE_LABELS.cron] ?? MANUAL_SCHEDULE);
  return defined({
    cron,
    // Validating a time zone is too slow for each pass.
    timeZone: timeZone ?? settingText(labels, SCHEDULE_LABELS.timeZone),
    concurrency: settingValue(labels, SCHEDULE_LABELS.concurrency),
    deadlineMs: settingValue(labels, SCHEDULE_LABELS.deadline),
    timeoutMs: settingValue(labels, SCHEDULE_LABELS.timeout),
  });
}

function cronProblem(text: string): string | undefined {
  const { cron, timeZone } = splitCronZone(text);
  if (timeZone !== undefined && !SETTINGS[SCHEDULE_LABELS.timeZone].type.parse(timeZone).ok) {
    return 'has an unknown time zone; use a name such as CRON_TZ=Europe/Paris';
  }
  if (cron.startsWith('@every')) {
    return (intervalMsOf(cron) ?? Infinity) <= DURATION_MS_MAX
      ? undefined
      : 'needs an interval in whole seconds from 1s to 30d, such as "@every 5m"';
  }
  const fields = cron.split(/\s+/).length;
  if (cron === MANUAL_SCHEDULE) {
    return undefined;
  }
  // The library also accepts a date and a year, after which a schedule would end unnoticed.
  const hasShape =
    fields === 5 || fields === 6 || /^@(hourly|daily|midnight|weekly|monthly|yearly|annually)$/.test(cron);
  if (!hasShape || cron.length > CRON_LENGTH_MAX || cron.includes(':')) {
    return `is not a cron expression; ${CRON_HINT}`;
  }
  try {
    return nextTick({ cron, timeZone: 'UTC' }, PROBE_MS) === undefined
      ? 'never matches; check the day of month and the month'
      : undefined;
  } catch (error) {
    return `is not a cron expression (${errorMessage(error).replace(/^CronPattern: |\.$/g, '')}); ${CRON_HINT}`;
  }
}

/** Returns the labels `skep.schedule` and `skep.schedule.*`. */
export function scheduleLabelsOf(labels: Labels = {}): Record<string, string> {
  return Object.fromEntries(Object.entries(labels).filter(([key]) => settingGroupOf(key) === 'schedule'));
}

/** Describes the first invalid schedule label, with a remedy. */
export function scheduleLabelProblem(
  labels: Labels,
): { readonly label: string; readonly message: string } | undefined {
  const own = scheduleLabelsOf(labels);
  const [invalid] = labelProblems(own, 'service');
  const [first] = Object.keys(own);
  if (invalid !== undefined || first === undefined) {
    return invalid;
  }
  const label = SCHEDULE_LABELS.cron;
  const cron = own[label];
  if (cron === undefined) {
    const message = `label ${first} has no effect without a schedule; add the label ${label} (--schedule)`;
    return { label: first, message };
  }
  const problem = cronProblem(cron);
  return problem === undefined
    ? undefined
    : { label, message: `label ${label}: "${cron.slice(0, 64)}" ${problem}` };
}

/** The limit of concurrent runs under the policy `allow`. */
export const CONCURRENT_RUNS_MAX = 10;
