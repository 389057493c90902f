import { isFromFuture } from '@skep/kernel';
import type { BackupPlan, BackupRecord, BackupTiming } from '@skep/model';

import { nextTick, ticksFrom } from '../../core/cron/cron.ts';

const DAY_MS = 86_400_000;
/** Delay before a failed backup is retried. */
const RETRY_MS = 600_000;

type Plan = Pick<BackupPlan, 'timing' | 'createdAtMs'>;

/**
 * The scheduled time for which a backup is due now. Undefined if that backup exists or has just failed. The result depends on
 * stored state only, so a new leader reaches the same one. Of several missed times, only the last is due. A record from
 * the future does not count.
 */
export function dueBackup(
  plan: Plan,
  records: readonly Pick<BackupRecord, 'dueAtMs' | 'rev' | 'endedAtMs'>[],
  nowMs: number,
): number | undefined {
  const dueAtMs = lastTime(plan, nowMs);
  const attempts = records.filter(
    (record) => (record.dueAtMs ?? 0) >= dueAtMs && !isFromFuture(record.endedAtMs, nowMs),
  );
  const isSettled = attempts.some(({ rev, endedAtMs }) => rev !== undefined || nowMs - endedAtMs < RETRY_MS);
  return isSettled ? undefined : dueAtMs;
}

/** Sorts records by their end, newest first. Those from the future come last, so that they hide no later result. */
export function newestBackupsFirst<T extends Pick<BackupRecord, 'endedAtMs'>>(
  records: readonly T[],
  nowMs: number,
): T[] {
  return records.toSorted(
    (a, b) => knownTime(b.endedAtMs, nowMs) - knownTime(a.endedAtMs, nowMs) || b.endedAtMs - a.endedAtMs,
  );
}

function knownTime(atMs: number, nowMs: number): number {
  return isFromFuture(atMs, nowMs) ? 0 : atMs;
}

/** The latest scheduled time that has passed. The first is the creation of the plan, so a new plan is tested at once. */
function lastTime({ timing, createdAtMs }: Plan, nowMs: number): number {
  const times = timesAround(timing, createdAtMs, nowMs).filter((timeMs) => timeMs <= nowMs);
  return Math.max(knownTime(createdAtMs, nowMs), ...times);
}

export function nextBackupTime({ timing, createdAtMs }: Plan, nowMs: number): number {
  const times = timesAround(timing, createdAtMs, nowMs).filter(
    (timeMs) => timeMs > nowMs && timeMs > knownTime(createdAtMs, nowMs),
  );
  return Math.min(...times);
}

/** Returns the scheduled times near `nowMs`, at least one before it and one after. */
function timesAround(timing: BackupTiming, anchorMs: number, nowMs: number): number[] {
  if (timing.type === 'interval') {
    const last = anchorMs + Math.floor((nowMs - anchorMs) / timing.everyMs) * timing.everyMs;
    return [last, last + timing.everyMs];
  }
  const [hour = '', minute = ''] = timing.at.split(':');
  const daily = { cron: `${minute} ${hour} * * *`, timeZone: timing.timeZone };
  return ticksFrom(daily, nextTick(daily, nowMs - 2 * DAY_MS), 4);
}
