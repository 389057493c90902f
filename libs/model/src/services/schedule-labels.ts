/** The service labels that define the schedule of a job, by setting. This module does not load zod. */
export const SCHEDULE_LABELS = {
  cron: 'skep.schedule',
  timeZone: 'skep.schedule.timezone',
  concurrency: 'skep.schedule.concurrency',
  deadline: 'skep.schedule.deadline',
  timeout: 'skep.schedule.timeout',
} as const;

/** The schedule of a job that runs only on request. */
export const MANUAL_SCHEDULE = 'manual';

/** A last tick that is further in the future than this was recorded with a wrong clock. */
const CLOCK_AHEAD_MS = 600_000;

/** Whether the schedule is waiting, because the clock was set back and no tick runs twice. */
export function isAheadOfClock(
  { lastTickMs = 0 }: { readonly lastTickMs?: number | undefined },
  nowMs: number,
): boolean {
  return lastTickMs > nowMs + CLOCK_AHEAD_MS;
}

/** Returns the runs of a scheduled job that are in progress, newest first. */
export function runsInProgress<Run extends { readonly state: string }>(
  schedule: { readonly runs: readonly Run[] } | undefined,
): Run[] {
  return schedule?.runs.filter(({ state }) => state === 'running') ?? [];
}
