import { SwarmError, defined, isDeepEqual, isSwarmError } from '@skep/kernel';
import { isTransferActive } from '@skep/model';
import {
  backupNamesIn,
  damageOf,
  lastCopiesIn,
  planRetention,
  type BackupResult,
  type DestinationContents,
  type RetentionInput,
  type RetentionPlan,
} from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';

import { type UpdateContext, leaderContext } from '../../consensus/state/state-access.ts';
import type { PruneRequest } from './archive/archive-prune.ts';
import type { JobContext } from './backup-operator.ts';
import { backupEvent, isRecovering, recordsIn, type BackupOperation } from './backup-ports.ts';
import { amendBackup, changeRecords, findBackup, recordOf, resultsIn } from './backup-records.ts';

const REPORTED_MAX = 100;

/** Deletes what the retention rules have expired, and returns the names of the deleted backups. Does nothing during recovery. */
export async function applyRetention(
  operation: BackupOperation,
  contents: DestinationContents,
): Promise<readonly string[]> {
  const { ports, place } = operation;
  if (ports.view(isRecovering)) {
    return [];
  }
  const input = retentionInput(operation, contents);
  const plan = planRetention(input);
  const { remove, trim, volumes, images } = plan;
  const remaining = input.records.filter(({ name }) => !remove.includes(name));
  // Record each shrinkage first, because this pass can delete the smaller copy that shows it.
  for (const result of remaining) {
    await markShrinkages(operation, result, plan);
  }
  const stored = backupNamesIn(contents);
  const unexplained = await deleteFiles(operation, {
    volumes,
    images,
    expiredBackups: [...remove, ...[...contents.statuses.keys()].filter((name) => !stored.has(name))],
  });
  const deleted = new Set([...volumes, ...images]);
  const kept = [...contents.volumes, ...contents.images].filter((copy) => !deleted.has(copy));
  for (const result of remaining.filter(({ name }) => trim.includes(name))) {
    if (!isDeepEqual(trimmed(result, kept), result)) {
      await amendBackup(operation, result.name, (current) => trimmed(current, kept));
    }
  }
  if (remove.length > 0) {
    const events = remove.map((name) =>
      backupEvent('backup.expired', name, `Retention deleted backup ${name} from ${place}`),
    );
    await changeRecords(operation, { forget: remove }, leaderContext(ports, events.slice(-REPORTED_MAX)));
  }
  if (unexplained.length > 0) {
    throw precondition(
      `the listing lacks the backups of these files, so the data of their volumes was kept: ${unexplained.slice(0, 10).join(', ')}. If you deleted those backups by hand, delete these files too`,
    );
  }
  return remove.slice(-REPORTED_MAX);
}

async function markShrinkages(
  operation: BackupOperation,
  result: BackupResult,
  plan: RetentionPlan,
): Promise<void> {
  const own = plan.shrinkages.filter(({ copy }) => copy.backup === result.name);
  const names = [...new Set(own.filter(({ isKept }) => isKept).map(({ copy }) => copy.name))].sort();
  const mark = (current: BackupResult): BackupResult =>
    defined({
      ...current,
      keptForShrunk: names.length === 0 ? undefined : names,
      volumes: current.volumes?.map((volume) => {
        const found = own.find(({ copy }) => copy.node === volume.node && copy.name === volume.name);
        return found === undefined ? volume : { ...volume, shrankAtMs: found.atMs };
      }),
    });
  if (!isDeepEqual(mark(result), result)) {
    const added = names.filter((name) => result.keptForShrunk?.includes(name) !== true).join(', ');
    const event = backupEvent(
      'backup.kept',
      result.name,
      `Backup ${result.name} is kept because these volumes became empty or much smaller: ${added}`,
      added,
    );
    await amendBackup(operation, result.name, mark, added === '' ? [] : [{ ...event, severity: 'warning' }]);
  }
}

/** The damage of a deleted copy goes with it. */
function trimmed(
  result: BackupResult,
  copies: readonly { backup: string; node?: string; name: string }[],
): BackupResult {
  const remains = (part: { node?: string; name: string }): boolean =>
    copies.some(
      ({ backup, node, name }) => backup === result.name && node === part.node && name === part.name,
    );
  const { error, volumes, images, ...rest } = result;
  const next = defined<BackupResult>({
    ...rest,
    volumes: volumes?.filter(remains),
    images: images?.filter(remains),
    isKeptForVolumes: true,
  });
  const isOfPart = [...(volumes ?? []), ...(images ?? [])].some((part) => part.error === error);
  return defined({ ...next, error: isOfPart ? damageOf(next) : error });
}

export interface RemoveBackupOptions {
  /** Delete it even if it has the newest good state or the newest copy of a volume. */
  readonly force: boolean;
  /** The audit entry of the removal. */
  readonly context: UpdateContext<void>;
}

/**
 * Deletes a backup from all destinations, and returns the revision at which its records are gone.
 * @throws SwarmError `failed_precondition`.
 */
export async function removeBackup(
  job: JobContext,
  name: string,
  { force, context }: RemoveBackupOptions,
): Promise<number> {
  const places = job.ports.view((tx) => findBackup(tx, name)).map(({ place }) => place);
  for (const place of places.slice(1)) {
    await job.operator.run(place, job, (operation) => listForRemoval(operation, name, force));
  }
  let rev = 0;
  for (const place of places) {
    rev = await job.operator.run(place, job, async (operation) => {
      const contents = await listForRemoval(operation, name, force);
      await deleteFiles(operation, {
        volumes: contents.volumes.filter(({ backup }) => backup === name),
        images: contents.images.filter(({ backup }) => backup === name),
        expiredBackups: [name],
      });
      return changeRecords(operation, { forget: [name] }, place === places[0] ? context : undefined);
    });
  }
  return rev;
}

/** @throws SwarmError `failed_precondition` if the backup must stay. */
async function listForRemoval(
  operation: BackupOperation,
  name: string,
  force: boolean,
): Promise<DestinationContents> {
  const { ports, destination } = operation;
  ports.view((tx) => {
    assertDeletable(tx, operation, [name]);
  });
  const contents = await destination.list(ports.view((tx) => recordsIn(tx, operation.place)));
  const record = recordOf(operation, name);
  if (!force && !backupNamesIn(contents).has(name) && record?.nodeId !== ports.nodeId) {
    throw precondition(
      `backup ${name} is not in ${operation.place} on the leader; another manager created it. Use --force to remove only its record`,
    );
  }
  const lost = force ? [] : lastCopiesIn(name, retentionInput(operation, contents));
  if (lost.length > 0) {
    throw precondition(`backup ${name} contains ${lost.join(', ')}; use --force to delete it anyway`);
  }
  return contents;
}

/** Files go before records. Otherwise a crash could leave a damaged copy without the record that marks it. */
async function deleteFiles(
  operation: BackupOperation,
  deletion: Required<Omit<PruneRequest, 'confirm'>>,
): Promise<readonly string[]> {
  const { ports, destination, signal } = operation;
  const { volumes, images, expiredBackups } = deletion;
  const affected = [...expiredBackups, ...[...volumes, ...images].map(({ backup }) => backup)];
  const confirm = async (): Promise<void> => {
    signal.throwIfAborted();
    await ports.confirmLeadership();
    signal.throwIfAborted();
    ports.view((tx) => {
      assertDeletable(tx, operation, affected);
    });
  };
  const unexplained = await destination.prune({ ...deletion, confirm });
  for (const name of expiredBackups) {
    await confirm();
    await destination.removeState(name);
  }
  return unexplained;
}

function assertDeletable(tx: ReadTx, { plan }: BackupOperation, names: readonly string[]): void {
  if (isRecovering(tx)) {
    throw deferred(
      'backups cannot be deleted during disaster recovery; run "swarm recover" or "swarm recover --finish" first',
    );
  }
  if (tx.get('backupPlan', plan.id)?.version !== plan.version) {
    throw deferred('the backup schedule has changed; try again');
  }
  const inUse = backupsInUse(tx);
  const busy = names.find((name) => inUse.has(name));
  if (busy !== undefined) {
    throw deferred(`a volume is being restored from backup ${busy}; see "swarm volume transfers"`);
  }
}

function backupsInUse(tx: ReadTx): Set<string> {
  const active = tx.list('volumeTransfer').filter(isTransferActive);
  return new Set(active.flatMap(({ backup }) => backup?.name ?? []));
}

function retentionInput(
  operation: BackupOperation,
  contents: DestinationContents,
): Omit<RetentionInput, 'records'> & { readonly records: readonly BackupResult[] } {
  const { ports, plan } = operation;
  return ports.view((tx) => ({
    ...contents,
    keep: plan.keep,
    stacks: plan.stacks,
    records: resultsIn(operation, contents),
    inUse: backupsInUse(tx),
    neededImages: new Set(ports.localImages?.(tx).map(({ name }) => name)),
  }));
}

const precondition = (message: string): SwarmError => new SwarmError('failed_precondition', message);

const deferred = (message: string): SwarmError =>
  new SwarmError('failed_precondition', message, { details: { isDeferred: true } });

/** Whether a deletion only gave way to a restore or a new schedule. */
export const isDeferred = (error: unknown): boolean =>
  isSwarmError(error) && error.details['isDeferred'] === true;
