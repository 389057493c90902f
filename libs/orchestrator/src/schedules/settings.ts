import { defined, errorMessage, parseDurationMs } from '@skep/kernel';
import {
  CONCURRENCY_POLICIES,
  MANUAL_SCHEDULE,
  SCHEDULE_DEFAULTS,
  SCHEDULE_LABELS,
  isTimeZone,
  splitCronZone,
  type ScheduleSettings,
  type ServiceSpec,
} from '@skep/model';

import { intervalMsOf, nextTick } from './cron.ts';

type Labels = ServiceSpec['labels'];
type Setting = keyof typeof SCHEDULE_LABELS;

const CRON_LENGTH_MAX = 256;
const DURATION_MS_MAX = 30 * 86_400_000;
/** A shorter deadline would miss ticks because of the leader's normal latency. */
const DEADLINE_MS_MIN = 5000;
const TIMEOUT_MS_MIN = 1000;
/** Any fixed time serves to find an expression that never matches, because expressions have no year. */
const PROBE_MS = 1_767_225_600_000;
const CRON_HINT =
  'use five fields (minute, hour, day of month, month, day of week) such as "30 3 * * *", a macro such as @daily, or "manual"';

function durationMs(text: string | undefined): number | undefined {
  const parsed = text === undefined ? undefined : parseDurationMs(text);
  return parsed?.ok === true ? Math.round(parsed.value) : undefined;
}

/** Returns the settings in labels that {@link scheduleLabelProblem} has accepted. */
export function scheduleSettingsOf(labels: Labels = {}): ScheduleSettings {
  const concurrency = labels[SCHEDULE_LABELS.concurrency];
  const { cron, timeZone } = splitCronZone(labels[SCHEDULE_LABELS.cron] ?? MANUAL_SCHEDULE);
  return defined({
    cron,
    timeZone: timeZone ?? labels[SCHEDULE_LABELS.timeZone] ?? SCHEDULE_DEFAULTS.timeZone,
    concurrency:
      CONCURRENCY_POLICIES.find((policy) => policy === concurrency) ?? SCHEDULE_DEFAULTS.concurrency,
    deadlineMs: durationMs(labels[SCHEDULE_LABELS.deadline] ?? SCHEDULE_DEFAULTS.deadline) ?? 0,
    timeoutMs: durationMs(labels[SCHEDULE_LABELS.timeout]),
  });
}

function cronProblem(text: string): string | undefined {
  const { cron, timeZone } = splitCronZone(text);
  if (timeZone !== undefined && !(/^[A-Za-z]/.test(timeZone) && isTimeZone(timeZone))) {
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

function durationProblem(text: string, minMs: number): string | undefined {
  const valueMs = durationMs(text) ?? 0;
  return valueMs >= minMs && valueMs <= DURATION_MS_MAX
    ? undefined
    : `is not a duration from ${String(minMs / 1000)}s to 30d; use a value such as 10m`;
}

const CHECKS: Readonly<Record<Setting, (text: string) => string | undefined>> = {
  cron: cronProblem,
  timeZone: (text) =>
    /^[A-Za-z]/.test(text) && isTimeZone(text)
      ? undefined
      : 'is not a time zone; use a name such as Europe/Paris, or UTC',
  concurrency: (text) =>
    CONCURRENCY_POLICIES.some((policy) => policy === text)
      ? undefined
      : 'is not a concurrency policy; use allow, forbid or replace',
  deadline: (text) => durationProblem(text, DEADLINE_MS_MIN),
  timeout: (text) => durationProblem(text, TIMEOUT_MS_MIN),
};

/** Returns the labels `skep.schedule` and `skep.schedule.*`. */
export function scheduleLabelsOf(labels: Labels = {}): Record<string, string> {
  return Object.fromEntries(
    Object.entries(labels).filter(([key]) => `${key}.`.startsWith(`${SCHEDULE_LABELS.cron}.`)),
  );
}

/** Describes the first invalid schedule label, with a remedy. */
export function scheduleLabelProblem(
  labels: Labels,
): { readonly label: string; readonly message: string } | undefined {
  for (const [key, text] of Object.entries(scheduleLabelsOf(labels))) {
    const setting = (Object.keys(CHECKS) as Setting[]).find((name) => SCHEDULE_LABELS[name] === key);
    if (setting === undefined) {
      return {
        label: key,
        message: `label ${key} is unknown; use ${Object.values(SCHEDULE_LABELS).join(', ')}`,
      };
    }
    if (labels?.[SCHEDULE_LABELS.cron] === undefined) {
      return {
        label: key,
        message: `label ${key} has no effect without a schedule; add the label ${SCHEDULE_LABELS.cron} (--schedule)`,
      };
    }
    const problem = CHECKS[setting](text);
    if (problem !== undefined) {
      return { label: key, message: `label ${key}: "${text.slice(0, 64)}" ${problem}` };
    }
  }
  return undefined;
}
