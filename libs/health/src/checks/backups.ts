import type { BackupProblem, Subject } from '@skep/model';
import { backupProblems, isGoodBackup } from '@skep/orchestrator';

import type { CheckResult, ClusterState } from '../check.ts';
import { openAlertKeys, type Finding } from '../finding.ts';
import { DAY_MS, HOUR_MS } from '../time.ts';

/** A cluster that is older than this should have a backup. */
const GRACE_MS = 3 * DAY_MS;
const MESSAGE_CHARS_MAX = 500;

const BACKUP: Subject = { kind: 'backup', id: 'backup', name: 'backup' };

export function checkBackups({ tx, nowMs }: ClusterState): CheckResult {
  const { recovery, createdAtMs = nowMs } = tx.cluster() ?? {};
  const isScheduled = tx.count('backupPlan') > 0;
  const checked = isScheduled ? tx.list('backup').filter(isGoodBackup).length : 0;
  // During a recovery, the other problems predate the restore.
  const problems = backupProblems(tx, nowMs).filter(
    ({ kind }) => recovery === undefined || kind === 'damaged',
  );
  const findings = backupFindings(problems);
  if (recovery !== undefined) {
    const reason = { code: 'cluster.recovery', params: {}, sinceMs: recovery.sinceMs };
    findings.push({
      key: 'backup',
      subject: BACKUP,
      severity: 'warning',
      reason,
      alert: { holdMs: HOUR_MS },
    });
  } else if (checked === 0 && problems.length === 0) {
    findings.push({
      key: 'backup:missing',
      subject: BACKUP,
      severity: nowMs - createdAtMs < GRACE_MS ? 'info' : 'warning',
      reason: { code: isScheduled ? 'backup.none' : 'backup.unscheduled', params: {} },
    });
  }
  // A recovery repairs no backup, and a failed first backup is still a missing one.
  const unsettled = openAlertKeys(tx).filter((key) =>
    recovery === undefined ? key === 'backup:missing' && checked === 0 : key.startsWith('backup:'),
  );
  return { checked, findings, unsettled };
}

/** Each kind of problem of each schedule is one finding, so that a lasting alert does not hide the next. */
function problemKey({ kind, stack }: BackupProblem): string {
  return [
    'backup',
    ...(kind === 'failed' || kind === 'incomplete' ? [] : [kind]),
    ...(stack === undefined ? [] : ['stack', stack]),
  ].join(':');
}

function backupFindings(problems: readonly BackupProblem[]): Finding[] {
  return [...Map.groupBy(problems, problemKey)].map(([key, group]) => {
    const kinds = group.map(({ kind }) => kind);
    const why = group.map(({ message }) => message).join('; ');
    return {
      key,
      subject: { ...BACKUP, stack: group[0]?.stack },
      severity: kinds.every((kind) => kind === 'local' || kind === 'retention') ? 'warning' : 'error',
      reason: {
        code:
          kinds.includes('damaged') || kinds.includes('drill') ? 'cluster.backupDamaged' : 'cluster.backup',
        params: { why: why.slice(0, MESSAGE_CHARS_MAX) },
      },
      alert: { holdMs: 0 },
    };
  });
}
