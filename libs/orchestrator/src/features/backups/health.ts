import { defined } from '@skep/kernel';
import type { BackupDrill, BackupRecord, BackupState, SavedImage } from '@skep/model';
import { failedBackupParts, type BackupParts } from '@skep/model/backup-parts';

export type BackupResult = Omit<BackupRecord, 'id' | 'version' | 'createdAtMs' | 'updatedAtMs' | 'failures'>;

/** The error of a backup in which a hook failed. */
export function hookFailure(message: string): { error: string; errorCode: 'hook_failed' } {
  return { error: `backup hook failed: ${message}`, errorCode: 'hook_failed' };
}

type Outcome = Pick<BackupRecord, 'rev' | 'error' | 'drill' | 'isUnfinished'>;

/** Whether the backup was written to its end, no hook failed, and no check or drill has failed. */
export function isGoodBackup(record: Outcome): boolean {
  return record.rev !== undefined && backupErrorOf(record) === undefined;
}

/** Why a backup is not good. */
export function backupErrorOf({ error, drill, isUnfinished }: Outcome): string | undefined {
  if (drill?.outcome === 'failed') {
    return error ?? `drill failed: ${drillErrors(drill)}`;
  }
  return error ?? (isUnfinished === true ? 'the backup was interrupted' : undefined);
}

/** Describes the volumes that did not pass. */
export function drillErrors({ volumes }: BackupDrill): string {
  return volumes
    .filter(({ outcome }) => outcome !== 'passed')
    .map(({ name, outcome, error = outcome }) => `volume ${name}: ${error}`)
    .join('; ')
    .slice(0, 2_000);
}

/** The first damage that was found in the files of a backup. */
export function damageOf({
  error,
  errorCode,
  volumes = [],
  images = [],
}: Omit<BackupResult, 'place'>): string | undefined {
  const part = [...volumes, ...images].find((each) => each.errorCode === 'damaged');
  return (errorCode === 'hook_failed' ? undefined : error) ?? part?.error;
}

export function backupStateOf(record: Omit<BackupResult, 'place'>): BackupState {
  if (record.rev === undefined) {
    return 'failed';
  }
  if (damageOf(record) !== undefined || record.drill?.outcome === 'failed') {
    return 'damaged';
  }
  return isGoodBackup(record) && missingBackupParts(record).length === 0 ? 'good' : 'incomplete';
}

/** Lists the parts that are missing from a backup, each with its error. */
export const missingBackupParts = (record: BackupParts): string[] =>
  failedBackupParts(record).map(({ part, error }) => `${part}: ${error}`);

/** `suspect`: it failed a drill, or another part of its backup is damaged. It may restore, but supersedes no other. */
type CopyHealth = 'good' | 'suspect' | 'damaged';

/**
 * The health of a stored copy of a volume, or of an image if `node` is absent. A copy without a record is good, because a
 * copy becomes visible only after it was read back.
 */
export function copyHealthOf(
  record: Pick<BackupRecord, 'volumes' | 'images' | 'error' | 'errorCode' | 'drill'> | undefined,
  { node, name }: { readonly node?: string; readonly name: string },
): CopyHealth {
  const parts = node === undefined ? record?.images : record?.volumes?.filter((each) => each.node === node);
  if (parts?.some((part) => part.name === name && part.error !== undefined) === true) {
    return 'damaged';
  }
  if (
    record?.drill?.volumes.some(
      (each) => each.node === node && each.name === name && each.outcome === 'failed',
    ) === true
  ) {
    return 'suspect';
  }
  return record?.error === undefined || record.errorCode === 'hook_failed' ? 'good' : 'suspect';
}

/** Damage that a check found: in a volume, in an image (no `node`), or in the state file (no `name`). */
export interface BackupDamage {
  readonly node?: string;
  readonly name?: string;
  readonly message: string;
  /** The damaged file, which other backups may share. */
  readonly file?: string | undefined;
}

type Part = SavedImage & { readonly node?: string };

/** Marks the damaged parts. The error of each starts with `prefix`. Earlier errors remain. */
export function withDamage(
  result: BackupResult,
  damage: readonly BackupDamage[],
  prefix = 'damaged: ',
): BackupResult {
  const mark = <T extends Part>(part: T): T => {
    const found = damage.find(({ node, name }) => node === part.node && name === part.name);
    return found === undefined || part.error !== undefined
      ? part
      : { ...part, error: prefix + found.message, errorCode: 'damaged' };
  };
  return defined({
    ...result,
    volumes: result.volumes?.map(mark),
    images: result.images?.map(mark),
    error: result.error ?? (damage[0] && prefix + damage[0].message),
  });
}

/** Clears the damage whose error starts with `prefix`. Errors from the time of the backup remain. */
export function withoutDamage(result: BackupResult, prefix = ''): BackupResult {
  const clear = <T extends Part>(part: T): T => {
    const { error = '', errorCode, ...clean } = part;
    return errorCode === 'damaged' && error.startsWith(prefix) ? (clean as T) : part;
  };
  const { error = '', ...cleared } = defined<BackupResult>({
    ...result,
    volumes: result.volumes?.map(clear),
    images: result.images?.map(clear),
  });
  const remains = result.errorCode === 'hook_failed' || !error.startsWith(prefix);
  return defined({ ...cleared, error: remains ? result.error : damageOf(cleared) });
}

/** Replaces the findings of earlier checks with those of a new one. */
export function withCheckResult(result: BackupResult, damage: readonly BackupDamage[]): BackupResult {
  return withDamage(withoutDamage(result), damage);
}
