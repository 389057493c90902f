import type { BackupProblem } from '@skep/model';

import type { ClusterFacts, Condition, Subject } from './condition-types.ts';

const RECOVERY_HOLD_MS = 3_600_000;

/** Each kind of problem of each schedule is one alert, so that a lasting one does not hide the next. */
function keyOf({ kind, stack }: BackupProblem): string {
  return [
    'backup',
    ...(kind === 'failed' || kind === 'incomplete' ? [] : [kind]),
    ...(stack === undefined ? [] : ['stack', stack]),
  ].join(':');
}

const subjectOf = (key: string): Subject => ({
  kind: 'backup',
  name: key.replace(':stack:', ', stack ').replace(':', ' '),
});

export function backupSubject({ backup, isRecovering }: ClusterFacts, key: string): Subject | undefined {
  return backup === undefined && !isRecovering ? undefined : subjectOf(key);
}

export function backupConditions({ backup = [], isRecovering }: ClusterFacts): readonly Condition[] {
  // During a recovery, the other problems predate the restore.
  const current = backup.filter(({ kind }) => !isRecovering || kind === 'damaged');
  const conditions = [...Map.groupBy(current, keyOf)].map(([key, problems]): Condition => ({
    ...subjectOf(key),
    key,
    severity: problems.every(({ kind }) => kind === 'incomplete' || kind === 'retention')
      ? 'warning'
      : 'error',
    finding: {
      code: problems.some(({ kind }) => kind === 'damaged' || kind === 'drill')
        ? 'cluster.backupDamaged'
        : 'cluster.backup',
      params: {
        why: problems
          .map(({ message }) => message)
          .join('; ')
          .slice(0, 500),
      },
    },
    holdMs: 0,
  }));
  const finding = { code: 'cluster.recovery', params: {} };
  return isRecovering
    ? [
        { ...subjectOf('backup'), key: 'backup', severity: 'warning', finding, holdMs: RECOVERY_HOLD_MS },
        ...conditions,
      ]
    : conditions;
}
