// The jobs that read an existing backup: checks, drills and image restores.
import { SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';
import type { BackupDrill, BackupRecord, DrilledVolume } from '@skep/model';
import {
  destinationsOf,
  drillErrors,
  isSameScope,
  withCheckResult,
  type BackupDamage,
  type BackupScope,
} from '@skep/orchestrator';
import {
  backupResultOf,
  recordLastDrill,
  requireBackupPlan,
} from '@skep/orchestrator/features/backups/backup';
import type { ReadTx } from '@skep/store';

import { leaderContext } from '../../consensus/state/state-access.ts';
import { copiesOf } from './archive/stored-backups.ts';
import { addProgress, type JobContext } from './backup-operator.ts';
import { backupEvent, type BackupOperation } from './backup-ports.ts';
import { amendBackup, hasSaved, markDamage, recordOf, type BackupReplicas } from './backup-records.ts';

/**
 * Reads a backup in each destination as a restore does, and records the result for each of its parts.
 * @throws SwarmError `data_loss` for a damaged backup, `not_found`, `invalid_argument` for a wrong passphrase.
 */
export async function checkBackup(job: JobContext, replicas: BackupReplicas): Promise<BackupRecord> {
  const errors: unknown[] = [];
  for (const record of replicas) {
    await job.operator
      .run(record.place, job, (operation) => checkReplica(operation, record))
      .catch((error: unknown) => {
        errors.push(
          replicas.length > 1 && isSwarmError(error)
            ? new SwarmError(error.code, `${record.place}: ${error.message}`)
            : error,
        );
      });
  }
  if (errors.length > 0) {
    throw errors[0];
  }
  return reread(job, replicas[0]);
}

const reread = ({ ports }: JobContext, record: BackupRecord): BackupRecord =>
  recordOf({ ports, place: record.place }, record.name) ?? record;

async function checkReplica(operation: BackupOperation, existing: BackupRecord): Promise<void> {
  const { ports, destination } = operation;
  const { name } = existing;
  const damage: BackupDamage[] = [];
  // The record of a backup that was found in the destination may not describe its history.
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
  damage.push(
    ...(await destination.checkCopies(name, {
      volumes: volumes.filter(isSaved),
      images: images.filter(isSaved),
    })),
  );
  await amendBackup(operation, name, (result) => ({
    ...withCheckResult(result, damage),
    ...(state && { rev: state.rev, contents: state.contents }),
    checkedAtMs: ports.clock.nowMs(),
  }));
  for (const each of damage) {
    await markDamage(operation, name, each);
  }
  if (damage.length > 0) {
    throw new SwarmError('data_loss', damage.map(({ message }) => message).join('; '));
  }
}

/** Loads the images of a backup on a node, from the first destination that has them intact. */
export async function restoreImages(
  job: JobContext,
  [record, next]: BackupReplicas,
  nodeId: string,
): Promise<BackupRecord> {
  const { name, place, images = [] } = record;
  try {
    await job.operator.run(place, job, (operation) =>
      operation.destination.restoreImages(name, nodeId).catch(async (error: unknown) => {
        const damage = isSwarmError(error, 'data_loss')
          ? await operation.destination.checkCopies(name, { volumes: [], images })
          : [];
        for (const each of damage) {
          await markDamage(operation, name, each);
        }
        throw error;
      }),
    );
    return record;
  } catch (error) {
    if (next === undefined) {
      throw error;
    }
    return restoreImages(job, [next], nodeId);
  }
}

/** The name of the newest finished backup of a scope that has volumes. */
export function backupToDrill(tx: ReadTx, scope: BackupScope): string | undefined {
  const destinations = destinationsOf(requireBackupPlan(tx));
  return tx
    .list('backup')
    .filter((each) => destinations.has(each.place) && isSameScope(each, scope) && hasSaved(each, 'volumes'))
    .filter(({ isUnfinished, isKeptForVolumes }) => isUnfinished !== true && isKeptForVolumes !== true)
    .map(({ name }) => name)
    .sort()
    .at(-1);
}

/** Drills a backup in each destination, and records the results. @throws SwarmError unless all volumes pass. */
export async function drillBackup(job: JobContext, replicas: BackupReplicas): Promise<BackupRecord> {
  const { ports, signal } = job;
  const [first] = replicas;
  const { name } = first;
  const volumes: DrilledVolume[] = [];
  for (const record of replicas) {
    const drill = summarize(job, await drillReplica(job, record));
    const where = replicas.length > 1 ? `${record.place}: ` : '';
    volumes.push(...drill.volumes.map((each) => ({ ...each, error: where + (each.error ?? each.outcome) })));
    await job.operator
      .run(record.place, job, (operation) =>
        // A drill that could not run does not clear a failure.
        amendBackup(operation, name, (result) =>
          drill.outcome === 'inconclusive' && result.drill?.outcome === 'failed'
            ? result
            : { ...result, drill },
        ),
      )
      .catch((error: unknown) => {
        ports.log.warn(
          { reason: errorMessage(error), backup: name },
          'failed to store the result of a drill',
        );
      });
  }
  signal.throwIfAborted();
  const total = summarize(job, volumes);
  const { atMs, outcome } = total;
  const error = outcome === 'passed' ? undefined : drillErrors(total);
  const message = `drill of backup ${name} ${outcome === 'inconclusive' ? 'could not run' : outcome}${error === undefined ? '' : `: ${error}`}`;
  const event = backupEvent(
    error === undefined ? 'backup.drillPassed' : 'backup.drillFailed',
    name,
    `The ${message}`,
    error,
  );
  await ports.update(leaderContext(ports, [event]), (tx) => {
    if (backupToDrill(tx, first) === name) {
      recordLastDrill(tx, first, defined({ atMs, outcome, backup: name, error }));
    }
  });
  const backup =
    replicas.map((each) => reread(job, each)).find(({ drill }) => drill?.outcome === outcome) ?? first;
  if (error !== undefined) {
    Object.assign(job.job ?? {}, { backup });
    throw new SwarmError(outcome === 'failed' ? 'data_loss' : 'failed_precondition', `the ${message}`);
  }
  return backup;
}

function summarize({ ports }: JobContext, volumes: DrilledVolume[]): BackupDrill {
  const outcome = (['failed', 'inconclusive'] as const).find((worst) =>
    volumes.some((each) => each.outcome === worst),
  );
  return { atMs: ports.clock.nowMs(), outcome: outcome ?? 'passed', volumes };
}

/** It runs outside the watchdog, because a check command can be silent for long. */
async function drillReplica(
  { ports, signal, passphrase, job }: JobContext,
  record: BackupRecord,
): Promise<DrilledVolume[]> {
  const copies = copiesOf([record]).map((copy) => ({ ...copy, places: [record.place] }));
  let reason = 'the drill returned no result';
  const results = await ports
    .drill?.(copies, {
      passphrase,
      signal,
      onProgress: (bytes, current) => {
        addProgress(job, bytes, current);
      },
    })
    .catch((error: unknown) => {
      reason = errorMessage(error);
      return [];
    });
  signal.throwIfAborted();
  return copies.map(
    ({ node, name }) =>
      results?.find((each) => each.node === node && each.name === name) ?? {
        node,
        name,
        outcome: 'inconclusive',
        error: reason,
      },
  );
}
