// Keeps the records in the cluster state and the status files in a destination in step.
import { SwarmError, defined, errorMessage, isDeepEqual, isSwarmError } from '@skep/kernel';
import type { BackupRecord } from '@skep/model';
import {
  backupNamesIn,
  backupStatusOf,
  damageOf,
  describeBackups,
  destinationsOf,
  newerBackupResult,
  withDamage,
  withStoredFiles,
  type BackupDamage,
  type BackupResult,
  type DestinationContents,
} from '@skep/orchestrator';
import {
  BACKUP_RECORDS_MAX,
  backupResultOf,
  requireBackupPlan,
  updateBackupRecords,
} from '@skep/orchestrator/features/backups/backup';
import type { ReadTx } from '@skep/store';

import { leaderContext, type EventDraft, type UpdateContext } from '../../consensus/state/state-access.ts';
import { backupEvent, isRecovering, recordsIn, type BackupOperation } from './backup-ports.ts';

export const recordOf = (
  { ports, place }: Pick<BackupOperation, 'ports' | 'place'>,
  name: string,
): BackupRecord | undefined => ports.view((tx) => recordsIn(tx, place)).find((each) => each.name === name);

/** What the destination and the records together say about each stored backup. */
export function resultsIn({ ports, place }: BackupOperation, contents: DestinationContents): BackupResult[] {
  return describeBackups(
    contents,
    { place, nodeId: ports.nodeId },
    ports.view((tx) => recordsIn(tx, place)).map(backupResultOf),
  );
}

/**
 * Changes the status file and the record of a backup, starting from the newer one. If the destination is read-only or
 * full, only the record changes, and the next reconciliation writes the file.
 */
export function amendBackup(
  operation: BackupOperation,
  name: string,
  change: (current: BackupResult) => BackupResult,
  events: readonly EventDraft[] = [],
): Promise<void> {
  const { ports, place, destination, signal } = operation;
  return operation.withStatusLock(async () => {
    const stored = await destination.readStatus(name);
    const record = recordOf(operation, name);
    const recorded = record && backupResultOf(record);
    const current = newerBackupResult({ name, place, nodeId: ports.nodeId }, recorded, stored);
    let next = defined<BackupResult>(change(current));
    if (!isDeepEqual(backupStatusOf(next), stored)) {
      next = { ...next, statusVersion: (current.statusVersion ?? 0) + 1 };
      await destination.writeStatus(backupStatusOf(next)).catch((error: unknown) => {
        signal.throwIfAborted();
        ports.log.warn(
          { reason: errorMessage(error), backup: name },
          'failed to write the status of a backup',
        );
      });
    }
    const damage = damageOf(current) === undefined ? damageOf(next) : undefined;
    const found =
      damage === undefined
        ? []
        : [backupEvent('backup.damaged', name, `Backup ${name} in ${place}: ${damage}`, damage)];
    if (!isDeepEqual(next, recorded)) {
      await changeRecords(operation, { put: [next] }, leaderContext(ports, [...found, ...events]));
    }
  });
}

/** Marks a damaged part, and the copies in all backups that share its file. */
export async function markDamage(
  operation: BackupOperation,
  backup: string,
  damage: BackupDamage,
): Promise<void> {
  await amendBackup(operation, backup, (result) => withDamage(result, [damage]));
  const { file, message } = damage;
  for (const copy of file === undefined ? [] : await operation.destination.copiesUsing(file)) {
    const part = { name: copy.name, message, ...(copy.kind === 'volume' ? { node: copy.node } : {}) };
    await amendBackup(operation, copy.backup, (result) => withDamage(result, [part]));
  }
}

/** Updates the record and the status file of each stored backup, and adds those that are absent. */
export async function reconcileRecords(operation: BackupOperation): Promise<DestinationContents> {
  const { ports, plan, place, destination } = operation;
  const contents = await destination.list(ports.view((tx) => recordsIn(tx, place)));
  const records = new Map(
    ports.view((tx) => recordsIn(tx, place)).map((each) => [each.name, backupResultOf(each)]),
  );
  for (const result of resultsIn(operation, contents).reverse()) {
    const { name } = result;
    const record = records.get(name);
    if (record === undefined && ports.view((tx) => tx.count('backup')) >= BACKUP_RECORDS_MAX) {
      continue;
    }
    const needsCheck =
      (record === undefined || result.passphraseId !== plan.passphraseId) && contents.backups.includes(name);
    if (
      needsCheck ||
      !isDeepEqual(result, record) ||
      !isDeepEqual(backupStatusOf(result), contents.statuses.get(name))
    ) {
      const found = needsCheck
        ? { ...(await openState(operation, name)), passphraseId: plan.passphraseId }
        : {};
      await amendBackup(operation, name, (current) => withStoredFiles({ ...current, ...found }, contents));
    }
  }
  return contents;
}

async function openState(
  { ports, destination }: BackupOperation,
  name: string,
): Promise<Partial<BackupResult>> {
  try {
    const { createdAtMs: _createdAtMs, history: _history, ...state } = await destination.checkState(name);
    return { ...state, checkedAtMs: ports.clock.nowMs(), hasOtherPassphrase: undefined };
  } catch (error) {
    if (isSwarmError(error, 'data_loss') || isSwarmError(error, 'not_found')) {
      return { error: errorMessage(error), errorCode: undefined };
    }
    if (isSwarmError(error, 'invalid_argument')) {
      return { hasOtherPassphrase: true };
    }
    // A newer version wrote it.
    if (isSwarmError(error, 'unimplemented')) {
      return {};
    }
    throw error;
  }
}

/** Deletes the records of backups that are gone. If they return, their status files restore the records. */
export async function forgetMissing(
  operation: BackupOperation,
  contents: DestinationContents,
): Promise<void> {
  const { ports, plan, place } = operation;
  const stored = backupNamesIn(contents);
  // A folder can be local to each manager, so a backup that another manager made may exist only there.
  const isElsewhere = ({ nodeId }: BackupRecord): boolean =>
    destinationsOf(plan).get(place)?.type === 'folder' &&
    nodeId !== ports.nodeId &&
    ports.view((tx) => tx.get('node', nodeId)?.spec.role === 'manager');
  const forget = ports
    .view((tx) => recordsIn(tx, place))
    .filter((each) => !stored.has(each.name) && !isElsewhere(each))
    .map(({ name }) => name);
  if (forget.length > 0 && stored.size > 0) {
    const names = forget.slice(0, 10).join(', ');
    const event = backupEvent('backup.missing', place, `Backups are no longer in ${place}: ${names}`, names);
    // A restored state has records of backups that expired later.
    await changeRecords(operation, { forget }, leaderContext(ports, ports.view(isRecovering) ? [] : [event]));
  }
}

/** Returns the revision of the change. */
export async function changeRecords(
  { ports, place, signal }: Pick<BackupOperation, 'ports' | 'place' | 'signal'>,
  { forget = [], put = [] }: { readonly forget?: readonly string[]; readonly put?: readonly BackupResult[] },
  context: UpdateContext<void> = leaderContext(ports),
): Promise<number> {
  signal.throwIfAborted();
  const { rev } = await ports.update(context, (tx) => {
    updateBackupRecords(tx, { place, forget, put }, ports);
  });
  return rev;
}

/** The records of one backup, that of the primary destination first. */
export type BackupReplicas = readonly [BackupRecord, ...BackupRecord[]];

export const hasSaved = (record: BackupRecord, parts: 'volumes' | 'images'): boolean =>
  (record[parts] ?? []).some(
    ({ error, errorCode }) => error === undefined || (parts === 'volumes' && errorCode === 'damaged'),
  );

/**
 * Finds the backup with this name, or the newest one. With `needs`, it must have such parts.
 * @throws SwarmError `not_found`, or `failed_precondition` if it is in a former destination.
 */
export function findBackup(
  tx: ReadTx,
  name: string | undefined,
  needs?: 'volumes' | 'images',
): BackupReplicas {
  const places = [...destinationsOf(requireBackupPlan(tx)).keys()];
  const matches = tx
    .list('backup')
    .filter((each) => each.rev !== undefined && (name === undefined || each.name === name))
    .filter((each) => needs === undefined || hasSaved(each, needs))
    .sort(
      (a, b) =>
        Number(a.name < b.name) - Number(a.name > b.name) ||
        places.indexOf(a.place) - places.indexOf(b.place),
    );
  const [found, ...others] = matches.filter(({ place }) => places.includes(place));
  if (found !== undefined) {
    return [found, ...others.filter((each) => each.name === found.name)];
  }
  const [former] = matches;
  if (former !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `${former.name} is in the previous destination ${former.place}; copy its files to ${places.join(' or ')}`,
    );
  }
  const what = ['no backup', name, needs && `with ${needs}`].filter((part) => part !== undefined).join(' ');
  throw new SwarmError('not_found', `${what} found; list backups with "swarm backup ls"`);
}
