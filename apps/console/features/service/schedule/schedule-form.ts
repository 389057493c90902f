import { SCHEDULE_DEFAULTS, SCHEDULE_LABELS } from '@skep/model/schedule-labels';

/** The schedule labels as text. An empty text means that the label is absent. */
export type ScheduleForm = Readonly<Record<keyof typeof SCHEDULE_LABELS, string>>;

const SETTINGS = Object.keys(SCHEDULE_LABELS) as (keyof ScheduleForm)[];

export function scheduleFormOf(labels: Readonly<Record<string, string>> = {}): ScheduleForm {
  return {
    cron: labels[SCHEDULE_LABELS.cron] ?? '',
    timeZone: labels[SCHEDULE_LABELS.timeZone] ?? SCHEDULE_DEFAULTS.timeZone,
    concurrency: labels[SCHEDULE_LABELS.concurrency] ?? SCHEDULE_DEFAULTS.concurrency,
    deadline: labels[SCHEDULE_LABELS.deadline] ?? SCHEDULE_DEFAULTS.deadline,
    timeout: labels[SCHEDULE_LABELS.timeout] ?? '',
  };
}

/** Returns the merge patch of the labels that the user changed. Null removes a label. */
export function changedLabels(before: ScheduleForm, after: ScheduleForm): Record<string, string | null> {
  const changed = SETTINGS.filter((setting) => after[setting].trim() !== before[setting]);
  return Object.fromEntries(
    changed.map((setting) => [SCHEDULE_LABELS[setting], after[setting].trim() || null]),
  );
}
