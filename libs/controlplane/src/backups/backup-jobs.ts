import { sleep } from '@skep/io/timers';
import { SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';
import { formatBackupDestination, type BackupPlan, type BackupRecord } from '@skep/model';
import {
  hookFailure,
  missingBackupParts,
  withCheckResult,
  type BackupDamage,
  type BackupResult,
} from '@skep/orchestrator';
import { backupResultOf, recordBackup } from '@skep/orchestrator/control/backup';
import type { ReadTx } from '@skep/store';

import { type EventDraft, leaderContext } from '../state/state-access.ts';
import type { ImageToSave } from './backup-destination.ts';
import { backupEvent, type BackupLoopPorts, type BackupOperation } from './backup-ports.ts';

const IMAGE_POLL_MS = 200;

/** The fields of a backup record that are known before it starts. */
export type BackupAttempt = Pick<BackupResult, 'name' | 'place' | 'nodeId' | 'dueAtMs'>;

/** Writes a backup and records it. The record has an `error` if a hook failed. */
export async function writeBackup(operation: BackupOperation, attempt: BackupAttempt): Promise<BackupRecord> {
  const { ports, plan, destination, signal } = operation;
  const { name } = attempt;
  const state = await destination.saveState(name);
  signal.throwIfAborted();
  const saved = plan.volumes && (await destination.saveVolumes(name, plan.volumes, state));
  signal.throwIfAborted();
  const selected = plan.images === true ? await imagesToSave(operation) : undefined;
  const images = selected && (await destination.saveImages(name, selected, state));
  const { createdAtMs: _createdAtMs, ...file } = state;
  const nowMs = ports.clock.nowMs();
  const result: BackupResult = defined({
    ...attempt,
    ...file,
    checkedAtMs: nowMs,
    endedAtMs: nowMs,
    volumes: saved && [...saved.volumes],
    skippedVolumes: saved?.skippedVolumes && [...saved.skippedVolumes],
    images: images && [...images],
    ...(saved?.hookError === undefined ? {} : hookFailure(saved.hookError)),
  });
  return record(operation, result, eventsOf(result));
}

async function imagesToSave({ ports, signal }: BackupOperation): Promise<readonly ImageToSave[]> {
  while (ports.areImagesKnown?.() === false) {
    await sleep(IMAGE_POLL_MS, { timers: ports.timers });
    signal.throwIfAborted();
  }
  return ports.view((tx) => ports.localImages?.(tx) ?? []);
}

function eventsOf(result: BackupResult): EventDraft[] {
  const { name, error } = result;
  if (error !== undefined) {
    return [failedEvent(name, error)];
  }
  const created = backupEvent('backup.made', name, `Backup ${name} created and verified`);
  const reason = missingBackupParts(result).join('; ');
  return reason === ''
    ? [created]
    : [created, backupEvent('backup.incomplete', name, `Backup ${name} is incomplete: ${reason}`, reason)];
}

const failedEvent = (name: string, error: string): EventDraft =>
  backupEvent('backup.failed', name, `Backup failed: ${error}`, error);

/** Records an attempt that produced no backup. Consecutive failures cause one event. Never rejects. */
export async function recordFailure(
  ports: BackupLoopPorts,
  attempt: BackupAttempt,
  error: string,
): Promise<void> {
  const result = { ...attempt, error, endedAtMs: ports.clock.nowMs() };
  const context = leaderContext<BackupRecord>(ports, ({ failures }) =>
    failures === 1 ? [failedEvent(attempt.name, error)] : [],
  );
  try {
    await ports.update(context, (tx) => recordBackup(tx, result, ports));
  } catch (cause) {
    ports.log.warn({ reason: errorMessage(cause), backup: error }, 'failed to record a backup failure');
  }
}

/**
 * The restore drill: reads a backup as a restore does, and records the result for each of its parts.
 * @throws SwarmError `data_loss` for a damaged backup, `not_found`, `invalid_argument` for a wrong passphrase.
 */
export async function checkBackup(operation: BackupOperation, existing: BackupRecord): Promise<BackupRecord> {
  const { ports, destination } = operation;
  const { name } = existing;
  const damage: BackupDamage[] = [];
  // The record of a backup that was found in the destination does not describe its history.
  const state = await destination.checkState(name, existing.history).catch((error: unknown) => {
    if (isSwarmError(error, 'not_found') && existing.nodeId !== ports.nodeId) {
      throw new SwarmError('not_found', `${errorMessage(error)}; another manager created it`);
    }
    if (!isSwarmError(error, 'data_loss')) {
      throw error;
    }
    damage.push({ message: errorMessage(error) });
    return undefined;
  });
  const { volumes = [], images = [] } = withCheckResult(backupResultOf(existing), []);
  const isSaved = ({ error }: { error?: string | undefined }): boolean => error === undefined;
  const copies = { volumes: volumes.filter(isSaved), images: images.filter(isSaved) };
  damage.push(...(await destination.checkCopies(name, copies)));
  const result = {
    ...withCheckResult(backupResultOf(existing), damage),
    ...(state && { rev: state.rev, contents: state.contents }),
    checkedAtMs: ports.clock.nowMs(),
  };
  if (damage.length === 0) {
    return record(operation, result, []);
  }
  const reason = damage.map(({ message }) => message).join('; ');
  await record(operation, result, [backupEvent('backup.damaged', name, reason.slice(0, 2_000), reason)]);
  throw new SwarmError('data_loss', reason);
}

async function record(
  { ports, signal }: BackupOperation,
  result: BackupResult,
  events: readonly EventDraft[],
): Promise<BackupRecord> {
  signal.throwIfAborted();
  const { value } = await ports.update(leaderContext<BackupRecord>(ports, events), (tx) =>
    recordBackup(tx, result, ports),
  );
  return value;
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

/**
 * The backup with this name, or the newest one. With `needsImages`, the newest one that has images.
 * @throws SwarmError `not_found`, or `failed_precondition` if it is in a former destination.
 */
export function findBackup(tx: ReadTx, name: string | undefined, needsImages = false): BackupRecord {
  const place = formatBackupDestination(requireBackupPlan(tx).place);
  const hasImages = ({ images = [] }: BackupRecord): boolean =>
    images.some(({ error }) => error === undefined);
  const [found] = tx
    .list('backup')
    .filter((each) => each.rev !== undefined && (name === undefined || each.name === name))
    .filter((each) => !needsImages || hasImages(each))
    .sort((a, b) => Number(b.place === place) - Number(a.place === place) || (a.name < b.name ? 1 : -1));
  if (found === undefined) {
    const what = [name, needsImages ? 'with images' : undefined]
      .filter((part) => part !== undefined)
      .join(' ');
    throw new SwarmError(
      'not_found',
      `${what === '' ? 'no backup found' : `no backup ${what} found`}; list backups with "swarm backup ls"`,
    );
  }
  if (found.place !== place) {
    throw new SwarmError(
      'failed_precondition',
      `${found.name} is in the previous destination ${found.place}; copy its files to ${place}`,
    );
  }
  return found;
}
