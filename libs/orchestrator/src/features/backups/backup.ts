import { SwarmError, defined, isFromFuture } from '@skep/kernel';
import {
  formatBackupDestination,
  type BackupDestinationSpec,
  type BackupPlan,
  type BackupRecord,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { invalidField, type ControlEnv } from '../../core/commands/env.ts';
import type { BackupResult } from './health.ts';
import {
  activeSchedules,
  destinationsOf,
  isSameScope,
  stackExists,
  type BackupSchedule,
  type BackupScope,
} from './schedules.ts';

/** Maximum number of records. The oldest are deleted first; their files remain. */
export const BACKUP_RECORDS_MAX = 1000;
const STACK_SCHEDULES_MAX = 100;

export type BackupPlanInput = Pick<BackupPlan, 'place' | 'timing' | 'keep' | 'volumes' | 'images'> & {
  /** Defaults to the current passphrase. */
  readonly passphrase?: string | undefined;
  /** Defaults to the current interval. Null disables drills. */
  readonly drillIntervalMs?: number | null | undefined;
};

/**
 * Creates or replaces the backup schedule. The schedules of stacks remain. So does the secondary destination, unless it
 * becomes the primary one.
 * @throws SwarmError `invalid_argument`.
 */
export function setBackupPlan(tx: WriteTx, input: BackupPlanInput, env: ControlEnv): BackupPlan {
  const [previous] = tx.list('backupPlan');
  const passphrase = input.passphrase ?? previous?.passphrase;
  if (passphrase === undefined) {
    throw invalidField('passphrase', 'a passphrase is required to encrypt backups');
  }
  clearPlans(tx);
  const id = env.newId();
  const passphraseId = passphrase === previous?.passphrase ? previous.passphraseId : id;
  return tx.create(
    'backupPlan',
    defined({ ...input, ...inherited(previous, input), passphrase, passphraseId, id }),
  );
}

/** The effects of {@link setBackupPlan} that a user may not expect. */
export function backupPlanWarnings(tx: ReadTx, input: BackupPlanInput): string[] {
  const [previous] = tx.list('backupPlan');
  const { place, passphrase = previous?.passphrase, volumes } = input;
  const { secondary, stacks, drillIntervalMs } = inherited(previous, input);
  const backups = tx.list('backup').filter(({ rev }) => rev !== undefined);
  const warnings: string[] = [];
  if (
    passphrase !== previous?.passphrase &&
    backups.some((each) => previous !== undefined || each.place === formatBackupDestination(place))
  ) {
    warnings.push(
      'existing backups still need the passphrase that they were created with; keep it while "swarm backup ls" marks any of them',
    );
  }
  if (secondary !== previous?.secondary) {
    warnings.push('the secondary destination is now the primary one, and there is no secondary destination');
  }
  if (drillIntervalMs !== undefined && volumes === 'none' && stacks === undefined) {
    warnings.push('no drill will run, because the backups include no volumes');
  }
  return warnings;
}

/** Whether a destination would be the only one, because no secondary destination remains. */
export function isOnlyDestination(tx: ReadTx, place: BackupDestinationSpec): boolean {
  const secondary = tx.list('backupPlan')[0]?.secondary;
  return secondary === undefined || isSameDestination(secondary, place);
}

function inherited(
  previous: BackupPlan | undefined,
  input: BackupPlanInput,
): Required<Pick<BackupPlan, 'stacks' | 'secondary' | 'lastDrill' | 'drillIntervalMs'>> {
  const { stacks, secondary, lastDrill, drillIntervalMs } = previous ?? {};
  return {
    stacks,
    lastDrill,
    secondary: secondary && isSameDestination(secondary, input.place) ? undefined : secondary,
    drillIntervalMs: input.drillIntervalMs === null ? undefined : (input.drillIntervalMs ?? drillIntervalMs),
  };
}

function isSameDestination(one: BackupDestinationSpec, other: BackupDestinationSpec): boolean {
  const [a, b] = [one, other].map((spec) =>
    formatBackupDestination(spec).split('/').filter(Boolean).join('/'),
  );
  return a === b;
}

/** @throws SwarmError `failed_precondition` if there is no schedule. */
export function requireBackupPlan(tx: ReadTx): BackupPlan {
  const [plan] = tx.list('backupPlan');
  if (plan === undefined) {
    throw new SwarmError(
      'failed_precondition',
      'no backups are scheduled: set a destination with "swarm backup schedule", or save a file with "swarm backup FILE"',
    );
  }
  return plan;
}

/** @throws SwarmError `invalid_argument`, `not_found`. */
export function assertBackupScope(tx: ReadTx, { stack, onlyVolumes }: BackupScope): void {
  if (stack !== undefined && onlyVolumes !== undefined) {
    throw invalidField('volumes', 'cannot be combined with a stack');
  }
  if (stack !== undefined && !stackExists(tx, stack)) {
    throw new SwarmError('not_found', `stack ${stack} not found; list stacks with "swarm stack ls"`);
  }
}

/** Creates or replaces the schedule of a stack. @throws SwarmError as {@link assertBackupScope}. */
export function setStackBackupPlan(
  tx: WriteTx,
  stack: string,
  input: Pick<BackupSchedule, 'timing' | 'keep'>,
): BackupPlan {
  const { id, stacks = [] } = requireBackupPlan(tx);
  assertBackupScope(tx, { stack });
  const others = stacks.filter((each) => each.stack !== stack);
  if (others.length >= STACK_SCHEDULES_MAX) {
    throw invalidField(
      'stack',
      `at most ${String(STACK_SCHEDULES_MAX)} stacks can have a schedule; remove one with "swarm backup unschedule --stack"`,
    );
  }
  const schedule = { ...stacks.find((each) => each.stack === stack), ...input, stack, createdAtMs: tx.nowMs };
  return tx.patch('backupPlan', id, {
    stacks: [...others, schedule].sort((a, b) => (a.stack < b.stack ? -1 : 1)),
  });
}

/** @throws SwarmError `not_found`. */
export function removeStackBackupPlan(tx: WriteTx, stack: string): BackupPlan {
  const { id, stacks = [] } = requireBackupPlan(tx);
  const others = stacks.filter((each) => each.stack !== stack);
  if (others.length === stacks.length) {
    throw new SwarmError('not_found', `stack ${stack} has no separate backup schedule`);
  }
  return tx.patch('backupPlan', id, { stacks: others.length === 0 ? undefined : others });
}

/** @throws SwarmError `invalid_argument`, `failed_precondition`. */
export function setSecondaryDestination(tx: WriteTx, secondary: BackupDestinationSpec): BackupPlan {
  const { id, place } = requireBackupPlan(tx);
  if (isSameDestination(place, secondary)) {
    throw invalidField(
      'destination',
      'must have another path, bucket name or prefix than the primary destination',
    );
  }
  return tx.patch('backupPlan', id, { secondary });
}

/** @throws SwarmError `not_found`. */
export function removeSecondaryDestination(tx: WriteTx): BackupPlan {
  const { id, secondary } = requireBackupPlan(tx);
  if (secondary === undefined) {
    throw new SwarmError('not_found', 'there is no secondary backup destination');
  }
  return tx.patch('backupPlan', id, { secondary: undefined });
}

/** Stores the result of a drill in the schedule of this scope, if there is one. */
export function recordLastDrill(tx: WriteTx, scope: BackupScope, lastDrill: BackupPlan['lastDrill']): void {
  const { id, stacks } = requireBackupPlan(tx);
  tx.patch(
    'backupPlan',
    id,
    isSameScope(scope, {})
      ? { lastDrill }
      : { stacks: stacks?.map((each) => (isSameScope(each, scope) ? { ...each, lastDrill } : each)) },
  );
}

/** Removes the backup schedule. Existing backups remain. @throws SwarmError `not_found`. */
export function removeBackupPlan(tx: WriteTx): BackupPlan {
  const [plan] = tx.list('backupPlan');
  if (plan === undefined) {
    throw new SwarmError('not_found', 'no backups are scheduled');
  }
  clearPlans(tx);
  return plan;
}

function clearPlans(tx: WriteTx): void {
  for (const { id } of tx.list('backupPlan')) {
    tx.remove('backupPlan', id);
  }
}

/**
 * Records the outcome of a backup. Keeps only the last failure of each scope and destination, with the number of
 * failures since its last successful backup.
 */
export function recordBackup(tx: WriteTx, result: BackupResult, env: ControlEnv): BackupRecord {
  const records = tx.list('backup');
  const hasFailed = result.rev === undefined;
  const attempts = records.filter(({ rev }) => rev === undefined);
  const failed = attempts.filter((each) => each.place === result.place && isSameScope(each, result));
  const obsolete = attempts.filter((each) => !isRetried(tx, each));
  const same = records.filter(
    ({ name, place, rev }) =>
      name === result.name && place === result.place && (!hasFailed || rev === undefined),
  );
  const superseded = new Set([...same, ...failed, ...obsolete].map(({ id }) => id));
  // Users must be able to find damaged backups, and those that are kept for their volumes.
  const weight = ({ error, isKeptForVolumes }: BackupRecord): number =>
    Number(error !== undefined || isKeptForVolumes === true);
  const remaining = records
    .filter(({ id }) => !superseded.has(id))
    .sort((a, b) => weight(b) - weight(a) || b.endedAtMs - a.endedAtMs);
  for (const id of [...superseded, ...remaining.slice(BACKUP_RECORDS_MAX - 1).map((record) => record.id)]) {
    tx.remove('backup', id);
  }
  const failures = hasFailed ? Math.max(0, ...failed.map((record) => record.failures ?? 0)) + 1 : undefined;
  return tx.create('backup', defined({ ...result, id: env.newId(), failures }));
}

/** Whether a schedule will write this scope to this destination again. */
function isRetried(tx: ReadTx, attempt: BackupRecord): boolean {
  return tx
    .list('backupPlan')
    .some(
      (plan) =>
        destinationsOf(plan).has(attempt.place) &&
        activeSchedules(tx, plan).some((each) => isSameScope(each, attempt)),
    );
}

/** The fields of a record that {@link recordBackup} takes. */
export function backupResultOf(record: BackupRecord): BackupResult {
  const { id: _id, version: _v, createdAtMs: _c, updatedAtMs: _u, failures: _f, ...result } = record;
  return result;
}

/** Changes that reconcile the records of one destination with its contents. */
interface BackupRecordChanges {
  readonly place: string;
  /** Names of backups that no longer exist. */
  readonly forget: readonly string[];
  /** Backups to add, or to replace by name. */
  readonly put: readonly BackupResult[];
}

/** Unlike {@link recordBackup}, this leaves the record of the last failure alone: no backup was attempted. */
export function updateBackupRecords(tx: WriteTx, changes: BackupRecordChanges, env: ControlEnv): void {
  const { place, forget } = changes;
  const records = tx.list('backup').filter((record) => record.rev !== undefined && record.place === place);
  const put = new Map(changes.put.map((result) => [result.name, result]));
  // The schedule must not repeat its last run, so a newer backup inherits `dueAtMs`.
  const scheduled = records.filter(({ onlyVolumes }) => onlyVolumes === undefined);
  for (const series of Map.groupBy(scheduled, ({ stack }) => stack).values()) {
    const [lastScheduled] = series
      .filter(({ endedAtMs }) => !isFromFuture(endedAtMs, tx.nowMs))
      .sort((a, b) => (b.dueAtMs ?? 0) - (a.dueAtMs ?? 0));
    if (lastScheduled?.dueAtMs !== undefined && forget.includes(lastScheduled.name)) {
      const successor = series.find(({ name }) => name > lastScheduled.name && !forget.includes(name));
      if (successor !== undefined) {
        put.set(successor.name, {
          ...(put.get(successor.name) ?? backupResultOf(successor)),
          dueAtMs: lastScheduled.dueAtMs,
        });
      }
    }
  }
  for (const { id } of records.filter(({ name }) => forget.includes(name) || put.has(name))) {
    tx.remove('backup', id);
  }
  for (const result of put.values()) {
    tx.create('backup', defined({ ...result, id: env.newId() }));
  }
}
