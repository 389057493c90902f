import { formatDurationMs } from '@skep/kernel';
import type { ScheduleState } from '@skep/model';
import { runsInProgress } from '@skep/model/schedule-labels';

/** Formats a time in a time zone, such as `2026-03-29 03:30:00`. */
export function formatZonedTime(atMs: number, timeZone: string): string {
  // Swedish dates have the ISO order.
  return new Intl.DateTimeFormat('sv', { timeZone, dateStyle: 'short', timeStyle: 'medium' }).format(atMs);
}

/** Describes when a scheduled job runs next: `in 5h`, `suspended` or `on request`. */
export function formatNextRun({ suspended, nextTickMs }: ScheduleState, nowMs: number): string {
  if (suspended !== undefined) {
    return 'suspended';
  }
  return nextTickMs === undefined
    ? 'on request'
    : `in ${formatDurationMs(Math.max(1000, nextTickMs - nowMs))}`;
}

/** Summarizes a schedule in a few words, such as `next run in 5h`. */
export function formatSchedule(schedule: ScheduleState, nowMs: number): string {
  const [running] = runsInProgress(schedule);
  if (running !== undefined) {
    return `run ${String(running.number)} in progress`;
  }
  return `${schedule.nextTickMs === undefined ? '' : 'next run '}${formatNextRun(schedule, nowMs)}`;
}
