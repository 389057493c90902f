import { SCHEDULE_LABELS } from '@skep/model/schedule-labels';
import { settingText } from '@skep/model/settings';

/** The schedule labels as text. An empty text means that the label is absent. */
export type ScheduleForm = Readonly<Record<keyof typeof SCHEDULE_LABELS, string>>;

const SETTINGS = Object.keys(SCHEDULE_LABELS) as (keyof ScheduleForm)[];

export function scheduleFormOf(labels: Readonly<Record<string, string>> = {}): ScheduleForm {
  return {
    cron: settingText(labels, SCHEDULE_LABELS.cron),
    timeZone: settingText(labels, SCHEDULE_LABELS.timeZone),
    concurrency: settingText(labels, SCHEDULE_LABELS.concurrency),
    deadline: settingText(labels, SCHEDULE_LABELS.deadline),
    timeout: settingText(labels, SCHEDULE_LABELS.timeout),
  };
}

/** Returns the merge patch of the labels that the user changed. Null removes a label. */
export function changedLabels(before: ScheduleForm, after: ScheduleForm): Record<string, string | null> {
  const changed = SETTINGS.filter((setting) => after[setting].trim() !== before[setting]);
  return Object.fromEntries(
    changed.map((setting) => [SCHEDULE_LABELS[setting], after[setting].trim() || null]),
  );
}
