import { defined, formatDurationMs, isFromFuture } from '@skep/kernel';
import type { BackupProblem, BackupRecord } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { backupErrorOf, backupStateOf, damageOf, missingBackupParts } from './health.ts';
import { backupTimeOf } from './names.ts';
import { activeSchedules, destinationsOf, isSameScope, type BackupSchedule } from './schedules.ts';
import { newestBackupsFirst, nextBackupTime } from './timing.ts';

/** A backup may be this late, plus the duration of the previous one. */
const OVERDUE_GRACE_MS = 3_600_000;

/** What needs attention in the current schedules and destinations. Alerts, metrics and `swarm doctor` all report this. */
export function backupProblems(tx: ReadTx, nowMs: number): BackupProblem[] {
  const [plan] = tx.list('backupPlan');
  if (plan === undefined) {
    return [];
  }
  const destinations = destinationsOf(plan);
  const records = newestBackupsFirst(tx.list('backup'), nowMs).filter(({ place }) => destinations.has(place));
  const schedules = activeSchedules(tx, plan);
  const ofSchedules = schedules.flatMap((schedule) => {
    const own = records.filter((record) => isSameScope(record, schedule) && record.isUnfinished !== true);
    return [
      ...[...Map.groupBy(own, ({ place }) => place).values()].flatMap(lastRunProblems),
      // A recovery suspends the schedules, and has its own alert.
      ...(tx.cluster()?.recovery === undefined ? overdueProblems(schedule, own, nowMs) : []),
      ...(plan.drillIntervalMs === undefined ? [] : drillProblems(schedule)),
    ];
  });
  const damaged = records
    .filter((record) => backupStateOf(record) === 'damaged')
    .flatMap((record) => {
      const damage = damageOf(record);
      const text = `${record.name} in ${record.place}: ${damage ?? backupErrorOf(record) ?? ''}`;
      if (damage !== undefined) {
        return about(record, 'damaged', text);
      }
      const isReported = ofSchedules.some(({ kind, backup }) => kind === 'drill' && backup === record.name);
      // A drill of a newer backup replaces the result.
      const isSuperseded = schedules.some(
        (each) =>
          isSameScope(each, record) &&
          (each.lastDrill?.backup ?? '') > record.name &&
          (each.lastDrill?.atMs ?? 0) > (record.drill?.atMs ?? 0),
      );
      return isReported || isSuperseded ? [] : about(record, 'drill', text);
    });
  return [...ofSchedules, ...damaged, ...localProblems(destinations, records)];
}

/** Reports if every destination got its last backup on a manager's own disk. `records` are newest first. */
function localProblems(
  destinations: ReturnType<typeof destinationsOf>,
  records: readonly BackupRecord[],
): BackupProblem[] {
  const local = [...destinations].flatMap(([place, spec]) => {
    const last = records.find((each) => each.place === place && (each.rev ?? 0) > 0);
    return spec.type === 'folder' && spec.allowLocal !== true && last?.isLocal === true ? last : [];
  });
  return (local.length < destinations.size ? [] : local).map((record) =>
    about(
      record,
      'local',
      `the last backup in ${record.place} is on one manager's own disk; mount shared storage there on every manager, add a secondary destination, or schedule it with --allow-local`,
    ),
  );
}

const about = (
  { stack, place, name }: BackupRecord,
  kind: BackupProblem['kind'],
  message: string,
): BackupProblem => defined({ kind, stack, destination: place, backup: name, message });

const titleOf = (stack: string | undefined): string =>
  stack === undefined ? 'backup' : `backup of stack ${stack}`;

/** `records` are those of one schedule and destination, newest first. */
function lastRunProblems(records: readonly BackupRecord[]): BackupProblem[] {
  const [last] = records;
  if (last === undefined) {
    return [];
  }
  const title = `the last ${titleOf(last.stack)} to ${last.place}`;
  const problems: BackupProblem[] = [];
  if (last.rev === undefined || last.errorCode === 'hook_failed') {
    problems.push(about(last, 'failed', `${title} failed: ${last.error ?? ''}`));
  } else if (backupStateOf(last) === 'incomplete') {
    problems.push(about(last, 'incomplete', `${title} is missing ${missingBackupParts(last).join('; ')}`));
  }
  const scheduled = records.find(({ rev, isManual }) => rev !== undefined && isManual !== true);
  if (scheduled?.retentionError !== undefined) {
    problems.push(
      about(
        scheduled,
        'retention',
        `expired backups were not deleted from ${last.place}: ${scheduled.retentionError}`,
      ),
    );
  }
  return problems;
}

function overdueProblems(
  schedule: BackupSchedule,
  records: readonly BackupRecord[],
  nowMs: number,
): BackupProblem[] {
  const { stack, createdAtMs } = schedule;
  const last = records.find(({ rev, endedAtMs }) => rev !== undefined && !isFromFuture(endedAtMs, nowMs));
  const dueAtMs =
    last === undefined || last.endedAtMs < createdAtMs
      ? createdAtMs
      : nextBackupTime(schedule, last.endedAtMs);
  const durationMs = last === undefined ? 0 : Math.max(0, last.endedAtMs - backupTimeOf(last.name));
  if (nowMs - dueAtMs <= OVERDUE_GRACE_MS + durationMs) {
    return [];
  }
  const late = formatDurationMs(Math.floor((nowMs - dueAtMs) / 3_600_000) * 3_600_000);
  return [
    defined({
      kind: 'overdue' as const,
      stack,
      message: `the scheduled ${titleOf(stack)} is overdue by more than ${late}`,
    }),
  ];
}

function drillProblems({ stack, lastDrill }: BackupSchedule): BackupProblem[] {
  if (lastDrill === undefined || lastDrill.outcome === 'passed') {
    return [];
  }
  const { backup, outcome, error = '' } = lastDrill;
  const message = `the drill of ${backup} ${outcome === 'failed' ? 'failed' : 'could not run'}: ${error}`;
  return [defined({ kind: 'drill' as const, stack, backup, message })];
}
