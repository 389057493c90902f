import { sleep } from '@skep/io/timers';
import { SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';
import type { BackupDestinationSpec, BackupPlan, BackupRecord } from '@skep/model';
import {
  activeSchedules,
  backupNamesIn,
  backupStateOf,
  backupStatusOf,
  destinationsOf,
  hookFailure,
  missingBackupParts,
  newBackupName,
  type BackupResult,
  type BackupScope,
} from '@skep/orchestrator';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import { backupResultOf, recordBackup, requireBackupPlan } from '@skep/orchestrator/features/backups/backup';

import { type EventDraft, leaderContext } from '../../consensus/state/state-access.ts';
import type { VolumeSelection } from './archive/volume-selection.ts';
import { applyRetention, isDeferred } from './backup-cleanup.ts';
import type { ImageToSave } from './backup-destination.ts';
import type { JobContext } from './backup-operator.ts';
import { backupEvent, recordsIn, type BackupLoopPorts, type BackupOperation } from './backup-ports.ts';
import { changeRecords, forgetMissing, reconcileRecords, recordOf } from './backup-records.ts';

const IMAGE_POLL_MS = 200;

type BackupRequest = BackupScope & Pick<BackupResult, 'dueAtMs' | 'isManual'>;

/** The fields of a backup record that are known before it starts. */
type BackupAttempt = BackupRequest & Pick<BackupResult, 'name' | 'place' | 'nodeId' | 'passphraseId'>;

interface Written {
  readonly record: BackupRecord;
  /** Where to copy it from. Absent if that destination may be the reason why it is incomplete. */
  readonly source?: BackupDestinationSpec | undefined;
}

/**
 * Writes a backup to the first destination that works, and copies it to the other one. `places` defaults to all.
 * Failures are recorded. @throws SwarmError if no destination has the backup, if a hook failed, or if a manual backup lacks a part.
 */
export async function runBackup(
  job: JobContext,
  request: BackupRequest,
  places?: readonly string[],
): Promise<BackupRecord> {
  const plan = job.ports.view(requireBackupPlan);
  const written: Written[] = [];
  const failures: { readonly place: string; readonly error: unknown }[] = [];
  for (const place of places ?? destinationsOf(plan).keys()) {
    try {
      written.push(await backUpTo({ ...job, plan }, place, request, written[0]));
    } catch (error) {
      job.signal.throwIfAborted();
      failures.push({ place, error });
    }
  }
  for (const { record } of written) {
    await cleanUp({ ...job, plan }, record);
  }
  const { record } = written.find(({ source }) => source !== undefined) ?? written[0] ?? {};
  if (record === undefined) {
    throw failures[0]?.error;
  }
  const warnings = [
    ...failures.map(({ place, error }) => `the backup to ${place} failed: ${errorMessage(error)}`),
    ...written
      .filter((each) => each.record.name !== record.name)
      .map((each) => `the backup to ${each.record.place} is incomplete`),
  ];
  Object.assign(job.job ?? {}, { backup: record }, warnings.length === 0 ? {} : { warnings });
  if (record.error !== undefined) {
    throw new SwarmError('failed_precondition', record.error);
  }
  const missing = missingBackupParts(record);
  // No client waits for a scheduled backup. Its record raises the alert.
  if (missing.length > 0 && request.isManual === true) {
    throw new SwarmError('failed_precondition', `backup ${record.name} is incomplete: ${missing.join('; ')}`);
  }
  return record;
}

async function backUpTo(
  job: JobContext & { readonly plan: BackupPlan },
  place: string,
  request: BackupRequest,
  first: Written | undefined,
): Promise<Written> {
  const { ports, plan } = job;
  const destinations = destinationsOf(plan);
  const nameAfter = (stored: Iterable<string>): string =>
    ports.view((tx) => {
      const recorded = [...destinations.keys()]
        .flatMap((each) => recordsIn(tx, each))
        .map(({ name }) => name);
      return newBackupName(requireCluster(tx).id, ports.clock.nowMs(), [...stored, ...recorded]);
    });
  let attempt: BackupAttempt = defined({
    ...request,
    name: nameAfter([]),
    place,
    nodeId: ports.nodeId,
    passphraseId: plan.passphraseId,
  });
  try {
    return await job.operator.run(place, job, async (operation) => {
      const { destination } = operation;
      const stored = backupNamesIn(await destination.list());
      operation.signal.throwIfAborted();
      attempt = { ...attempt, name: first?.source === undefined ? nameAfter(stored) : first.record.name };
      if (stored.has(attempt.name)) {
        throw new SwarmError(
          'already_exists',
          `${attempt.name} is already there; check that the two destinations are not the same storage`,
        );
      }
      // An interrupted backup must not look like a complete one of the cluster.
      await destination.writeStatus(
        backupStatusOf({ ...attempt, rev: 0, endedAtMs: ports.clock.nowMs(), isUnfinished: true }),
      );
      if (first?.source !== undefined) {
        await destination.copyFrom(first.source, attempt.name);
        return { record: await commit(operation, { ...backupResultOf(first.record), place }) };
      }
      const record = await commit(operation, await writeBackup(operation, attempt));
      const isSuspect = destination.hasFailed === true && backupStateOf(record) !== 'good';
      return { record, source: isSuspect ? undefined : destinations.get(place) };
    });
  } catch (error) {
    if (!job.signal.aborted && !isSwarmError(error, 'not_leader')) {
      await recordFailure(ports, attempt, errorMessage(error));
    }
    throw error;
  }
}

/** The result has an `error` if a hook failed. */
async function writeBackup(operation: BackupOperation, attempt: BackupAttempt): Promise<BackupResult> {
  const { ports, plan, destination, signal } = operation;
  const { name, stack, onlyVolumes } = attempt;
  const state = await destination.saveState(name).catch(async (error: unknown) => {
    await destination.removeState(name).catch(() => undefined);
    throw error;
  });
  signal.throwIfAborted();
  const selection = selectionOf(operation, attempt);
  const saved = selection && (await destination.saveVolumes(name, selection, state));
  signal.throwIfAborted();
  const selected =
    plan.images !== false && (stack ?? onlyVolumes) === undefined ? await imagesToSave(operation) : undefined;
  const images = selected && (await destination.saveImages(name, selected, state));
  const { createdAtMs: _createdAtMs, ...file } = state;
  const nowMs = ports.clock.nowMs();
  return defined({
    ...attempt,
    ...file,
    statusVersion: 1,
    checkedAtMs: nowMs,
    endedAtMs: nowMs,
    volumes: saved && [...saved.volumes],
    skippedVolumes: saved?.skippedVolumes && [...saved.skippedVolumes],
    images: images && [...images],
    ...(saved?.hookError === undefined ? {} : hookFailure(saved.hookError)),
  });
}

function selectionOf(
  { ports, plan }: BackupOperation,
  { stack, onlyVolumes, isManual }: BackupRequest,
): VolumeSelection | undefined {
  if ((stack ?? onlyVolumes) !== undefined) {
    return { volumes: onlyVolumes ?? 'all', stack };
  }
  const schedules = isManual === true ? [] : ports.view((tx) => activeSchedules(tx, plan));
  const { volumes = 'all' } = plan;
  return volumes === 'none'
    ? undefined
    : { volumes, exceptStacks: schedules.flatMap((each) => each.stack ?? []) };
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
  const reason = missingBackupParts(result).join('; ');
  return reason === ''
    ? [backupEvent('backup.made', name, `Backup ${name} created and verified`)]
    : [backupEvent('backup.incomplete', name, `Backup ${name} is incomplete: ${reason}`, reason)];
}

const failedEvent = (name: string, error: string): EventDraft =>
  backupEvent('backup.failed', name, `Backup failed: ${error}`, error);

/** Records an attempt that produced no backup. Consecutive failures cause one event. Never rejects. */
async function recordFailure(ports: BackupLoopPorts, attempt: BackupAttempt, error: string): Promise<void> {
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

async function commit(
  { ports, plan, place, destination, signal }: BackupOperation,
  written: BackupResult,
): Promise<BackupRecord> {
  const spec = destinationsOf(plan).get(place);
  const isLocal = spec?.type === 'folder' && (await ports.isLocalFile?.(`${spec.path}/${written.name}`));
  const result = defined<BackupResult>({ ...written, isLocal: isLocal === true ? true : undefined });
  signal.throwIfAborted();
  await destination.writeStatus(backupStatusOf(result));
  signal.throwIfAborted();
  const { value } = await ports.update(leaderContext<BackupRecord>(ports, eventsOf(result)), (tx) =>
    recordBackup(tx, result, ports),
  );
  return value;
}

/** Reconciles the records. After a scheduled backup, it also applies retention and records the result. */
async function cleanUp(job: JobContext, { name, place, isManual }: BackupRecord): Promise<void> {
  const { ports, signal } = job;
  const target = { ports, place, signal };
  const note = async (fields: Partial<BackupResult>, events: readonly EventDraft[] = []): Promise<void> => {
    const record = recordOf(target, name);
    if (record !== undefined) {
      await changeRecords(
        target,
        { put: [{ ...backupResultOf(record), ...fields }] },
        leaderContext(ports, events),
      );
    }
  };
  try {
    const expired = await job.operator.run(place, { ...job, job: undefined }, async (operation) => {
      const contents = await reconcileRecords(operation);
      await forgetMissing(operation, contents);
      return isManual === true ? [] : applyRetention(operation, contents);
    });
    if (expired.length > 0) {
      await note({ expiredBackups: [...expired] });
    }
  } catch (error) {
    const reason = errorMessage(error);
    ports.log.warn({ reason }, 'failed to remove expired backups');
    if (isManual !== true && !isDeferred(error)) {
      await note({ retentionError: reason }, [
        backupEvent(
          'backup.retentionFailed',
          place,
          `Expired backups were not deleted from ${place}: ${reason}`,
          reason,
        ),
      ]);
    }
  }
}
