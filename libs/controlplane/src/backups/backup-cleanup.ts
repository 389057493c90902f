import { SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';
import { isTransferActive, type BackupRecord } from '@skep/model';
import {
  backupTimeOf,
  lastCopiesIn,
  planRetention,
  type BackupResult,
  type RetentionInput,
} from '@skep/orchestrator';
import { BACKUP_RECORDS_MAX, backupResultOf, updateBackupRecords } from '@skep/orchestrator/control/backup';
import type { ReadTx } from '@skep/store';

import { type UpdateContext, leaderContext } from '../state/state-access.ts';
import type { DestinationContents, PruneRequest } from './backup-destination.ts';
import { isRecovering, recordsIn, type BackupOperation } from './backup-ports.ts';

/**
 * Reconciles the records with the destination: deletes the records of missing backups and adds those that are absent.
 */
export async function reconcileRecords(operation: BackupOperation): Promise<DestinationContents> {
  const { ports, plan, place, destination } = operation;
  const contents = await destination.list();
  const stored = namesIn(contents);
  const records = ports.view((tx) => recordsIn(tx, place));
  // A folder can be local to each manager, so a backup that another manager made may exist only there.
  const isElsewhere = ({ nodeId }: BackupRecord): boolean =>
    plan.place.type === 'folder' &&
    nodeId !== ports.nodeId &&
    ports.view((tx) => tx.get('node', nodeId)?.spec.role === 'manager');
  const forget = records
    .filter((each) => !stored.has(each.name) && !isElsewhere(each))
    .map(({ name }) => name);
  if (forget.length > 0) {
    await changeRecords(operation, { forget });
  }
  const recorded = new Set(records.map(({ name }) => name));
  const capacity = Math.max(0, BACKUP_RECORDS_MAX - ports.view((tx) => tx.count('backup')));
  const unrecorded = [...stored].filter((name) => !recorded.has(name));
  for (const name of unrecorded.sort().reverse().slice(0, capacity)) {
    await changeRecords(operation, { put: [await describe(operation, name, contents)] });
  }
  return contents;
}

/** The record of a backup that was found in the destination. Its `rev` is 0 if the state file cannot be opened. */
async function describe(
  { ports, plan, place, destination }: BackupOperation,
  name: string,
  contents: DestinationContents,
): Promise<BackupResult> {
  const volumes = contents.volumes.filter(({ backup }) => backup === name);
  const images = contents.images.filter(({ backup }) => backup === name);
  const found: BackupResult = defined({
    name,
    place,
    nodeId: ports.nodeId,
    endedAtMs: backupTimeOf(name),
    rev: 0,
    volumes:
      volumes.length === 0 && plan.volumes === undefined
        ? undefined
        : volumes.map((copy) => defined({ node: copy.node, name: copy.name, sizeBytes: copy.sizeBytes })),
    images:
      images.length === 0
        ? undefined
        : images.map((copy) => defined({ name: copy.name, sizeBytes: copy.sizeBytes })),
  });
  try {
    const { createdAtMs: _createdAtMs, history: _history, ...state } = await destination.checkState(name);
    return { ...found, ...state, checkedAtMs: ports.clock.nowMs() };
  } catch (error) {
    if (isSwarmError(error, 'data_loss') || isSwarmError(error, 'not_found')) {
      return { ...found, error: errorMessage(error) };
    }
    // It has another passphrase, or a newer version wrote it.
    if (isSwarmError(error, 'invalid_argument') || isSwarmError(error, 'unimplemented')) {
      return found;
    }
    throw error;
  }
}

/** Deletes what the retention rules have expired. Does nothing during recovery. */
export async function applyRetention(
  operation: BackupOperation,
  contents: DestinationContents,
): Promise<void> {
  const { ports } = operation;
  if (ports.view(isRecovering)) {
    return;
  }
  const { remove, trim, volumes, images } = planRetention(retentionInput(operation, contents));
  const kept = new Set([...volumes, ...images]);
  const dropped = [...contents.volumes, ...contents.images].filter((copy) => !kept.has(copy));
  await deleteFiles(operation, {
    backups: [...namesIn(contents)].filter((name) => !remove.includes(name) && !trim.includes(name)),
    volumes,
    images,
    remove,
    affected: [...remove, ...dropped.map(({ backup }) => backup)],
  });
  const put = ports
    .view((tx) => recordsIn(tx, operation.place))
    .filter(({ name }) => trim.includes(name))
    .flatMap((record): BackupResult[] => {
      const has =
        (copies: readonly { backup: string; node?: string; name: string }[]) =>
        (part: { node?: string; name: string }): boolean =>
          copies.some(
            ({ backup, node, name }) => backup === record.name && node === part.node && name === part.name,
          );
      const remaining = {
        volumes: record.volumes?.filter(has(volumes)),
        images: record.images?.filter(has(images)),
      };
      const isSame =
        record.isKeptForVolumes === true &&
        remaining.volumes?.length === record.volumes?.length &&
        remaining.images?.length === record.images?.length;
      return isSame ? [] : [defined({ ...backupResultOf(record), ...remaining, isKeptForVolumes: true })];
    });
  if (remove.length + put.length > 0) {
    await changeRecords(operation, { forget: remove, put });
  }
}

export interface RemoveBackupOptions {
  /** Delete it even if it has the newest good state or the newest copy of a volume. */
  readonly force: boolean;
  /** The audit entry of the removal. */
  readonly context: UpdateContext<void>;
}

/** Deletes one backup and returns the revision at which its record is gone. @throws SwarmError `failed_precondition`. */
export async function removeBackup(
  operation: BackupOperation,
  name: string,
  { force, context }: RemoveBackupOptions,
): Promise<number> {
  const { ports, destination } = operation;
  ports.view((tx) => {
    assertDeletable(tx, operation, [name]);
  });
  const contents = await destination.list();
  const record = ports.view((tx) => recordsIn(tx, operation.place)).find((each) => each.name === name);
  if (!force && !namesIn(contents).has(name) && record?.nodeId !== ports.nodeId) {
    throw precondition(
      `backup ${name} is not in ${operation.place} on the leader; another manager created it. Use --force to remove only its record`,
    );
  }
  const lost = force ? [] : lastCopiesIn(name, retentionInput(operation, contents));
  if (lost.length > 0) {
    throw precondition(`backup ${name} contains ${lost.join(', ')}; use --force to delete it anyway`);
  }
  await deleteFiles(operation, {
    backups: [...namesIn(contents)].filter((each) => each !== name),
    volumes: contents.volumes.filter(({ backup }) => backup !== name),
    images: contents.images.filter(({ backup }) => backup !== name),
    remove: [name],
    affected: [name],
  });
  return changeRecords(operation, { forget: [name] }, context);
}

interface Deletion extends Omit<PruneRequest, 'confirm'> {
  /** State files to delete. */
  readonly remove: readonly string[];
  /** All backups that lose something. */
  readonly affected: readonly string[];
}

/** Files go before records. Otherwise a crash could leave a damaged copy without the record that marks it. */
async function deleteFiles(operation: BackupOperation, deletion: Deletion): Promise<void> {
  const { ports, destination, signal } = operation;
  const { remove, affected, ...kept } = deletion;
  const confirm = async (): Promise<void> => {
    signal.throwIfAborted();
    await ports.confirmLeadership();
    signal.throwIfAborted();
    ports.view((tx) => {
      assertDeletable(tx, operation, affected);
    });
  };
  await destination.prune({ ...kept, confirm });
  for (const name of remove) {
    await confirm();
    await destination.removeState(name);
  }
}

function assertDeletable(tx: ReadTx, { plan }: BackupOperation, names: readonly string[]): void {
  if (isRecovering(tx)) {
    throw precondition(
      'backups cannot be deleted during disaster recovery; run "swarm recover" or "swarm recover --finish" first',
    );
  }
  if (tx.get('backupPlan', plan.id) === undefined) {
    throw precondition('the backup schedule has changed; try again');
  }
  const inUse = backupsInUse(tx);
  const busy = names.find((name) => inUse.has(name));
  if (busy !== undefined) {
    throw precondition(`a volume is being restored from backup ${busy}; see "swarm volume transfers"`);
  }
}

function backupsInUse(tx: ReadTx): Set<string> {
  const active = tx.list('volumeTransfer').filter(isTransferActive);
  return new Set(active.flatMap(({ backup }) => backup?.name ?? []));
}

function retentionInput(
  { ports, plan, place }: BackupOperation,
  contents: DestinationContents,
): RetentionInput {
  return ports.view((tx) => ({
    ...contents,
    keep: plan.keep,
    records: recordsIn(tx, place),
    inUse: backupsInUse(tx),
    neededImages: new Set(ports.localImages?.(tx).map(({ name }) => name)),
  }));
}

async function changeRecords(
  { ports, place, signal }: BackupOperation,
  { forget = [], put = [] }: { readonly forget?: readonly string[]; readonly put?: readonly BackupResult[] },
  context: UpdateContext<void> = leaderContext(ports),
): Promise<number> {
  signal.throwIfAborted();
  const { rev } = await ports.update(context, (tx) => {
    updateBackupRecords(tx, { place, forget, put }, ports);
  });
  return rev;
}

/** The names of all backups of which any part is stored. */
export function namesIn({ backups, volumes, images }: DestinationContents): Set<string> {
  return new Set([...backups, ...[...volumes, ...images].map(({ backup }) => backup)]);
}

const precondition = (message: string): SwarmError => new SwarmError('failed_precondition', message);
