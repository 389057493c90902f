import { defined } from '@skep/kernel';
import type { BackupRecord, SavedImage } from '@skep/model';

export type BackupResult = Omit<BackupRecord, 'id' | 'version' | 'createdAtMs' | 'updatedAtMs' | 'failures'>;

/** The error of a backup in which a hook failed. */
export function hookFailure(message: string): { error: string; errorCode: 'hook_failed' } {
  return { error: `backup hook failed: ${message}`, errorCode: 'hook_failed' };
}

/** Whether the backup was written, no hook failed, and no check found damage. */
export function isGoodBackup({ rev, error }: Pick<BackupRecord, 'rev' | 'error'>): boolean {
  return rev !== undefined && error === undefined;
}

/** Lists the parts that are missing from a backup, each with its error. */
export function missingBackupParts(record: Pick<BackupRecord, 'volumes' | 'images' | 'history'>): string[] {
  const { volumes = [], images = [], history } = record;
  return [
    ...volumes.map(({ node, name, error }) => ({
      part: `volume ${[node, name].filter((each) => each !== '').join('/')}`,
      error,
    })),
    ...images.map(({ name, error }) => ({ part: `image ${name}`, error })),
    { part: 'history database', error: history?.error },
  ].flatMap(({ part, error }) => (error === undefined ? [] : [`${part}: ${error}`]));
}

/** `suspect`: the backup is damaged, but not known to be in this copy. It may restore, but supersedes no other. */
type CopyHealth = 'good' | 'suspect' | 'damaged';

/**
 * The health of a stored copy of a volume, or of an image if `node` is absent. A copy without a record is good, because a
 * copy becomes visible only after it was read back.
 */
export function copyHealthOf(
  record: Pick<BackupRecord, 'volumes' | 'images' | 'error' | 'errorCode'> | undefined,
  { node, name }: { readonly node?: string; readonly name: string },
): CopyHealth {
  const parts = node === undefined ? record?.images : record?.volumes?.filter((each) => each.node === node);
  if (parts?.some((part) => part.name === name && part.error !== undefined) === true) {
    return 'damaged';
  }
  return record?.error === undefined || record.errorCode === 'hook_failed' ? 'good' : 'suspect';
}

/** Damage that a check found: in a volume, in an image (no `node`), or in the state file (no `name`). */
export interface BackupDamage {
  readonly node?: string;
  readonly name?: string;
  readonly message: string;
}

/** Replaces the findings of earlier checks with those of a new one. Errors from the time of the backup remain. */
export function withCheckResult(result: BackupResult, damage: readonly BackupDamage[]): BackupResult {
  const mark = <T extends SavedImage & { node?: string }>(part: T): T => {
    if (part.error !== undefined && part.errorCode !== 'damaged') {
      return part;
    }
    const found = damage.find(({ node, name }) => node === part.node && name === part.name);
    const { error: _earlier, errorCode: _code, ...clean } = part;
    return (
      found === undefined ? clean : { ...clean, error: `damaged: ${found.message}`, errorCode: 'damaged' }
    ) as T;
  };
  return defined({
    ...result,
    volumes: result.volumes?.map(mark),
    images: result.images?.map(mark),
    error: result.errorCode === 'hook_failed' ? result.error : damage[0]?.message,
  });
}
