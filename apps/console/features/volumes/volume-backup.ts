import type { BackupScheduleView } from '@skep/contract';
import type { SavedVolume } from '@skep/model';
import { hasDataOf } from '@skep/model/backup-origin';
import { STACK_LABEL } from '@skep/model/stack-label';

import type { Backup } from '../backups/backup-state.ts';
import type { Backups } from '../backups/use-backups.ts';
import type { VolumeCopy } from './copies.ts';

export type VolumeBackup =
  /** The newest backup that contains it. */
  | { readonly kind: 'saved'; readonly atMs: number; readonly sizeBytes: number | undefined }
  /** The newest backup failed to save it. */
  | { readonly kind: 'failed'; readonly atMs: number; readonly error: string }
  /** The next backup will include it. */
  | { readonly kind: 'next'; readonly atMs: number }
  /** The schedule excludes it. */
  | { readonly kind: 'excluded' }
  | { readonly kind: 'no schedule' }
  | { readonly kind: 'stale' }
  /** Its data is on external storage, which backups do not cover. */
  | { readonly kind: 'elsewhere'; readonly location: string }
  /** Anonymous volumes are never backed up. */
  | { readonly kind: 'anonymous' };

export function volumeBackup(
  copy: VolumeCopy,
  { schedule, items }: Pick<Backups, 'schedule' | 'items'>,
): VolumeBackup {
  const { host, placement } = copy;
  if (host?.mountedFrom !== undefined) {
    return { kind: 'elsewhere', location: host.mountedFrom };
  }
  if (host?.isAnonymous === true) {
    return { kind: 'anonymous' };
  }
  if (placement?.state === 'stale') {
    return { kind: 'stale' };
  }
  if (schedule === undefined) {
    return { kind: 'no schedule' };
  }
  const atMs = nextBackupAtMs(copy, schedule, items);
  return atMs === undefined ? { kind: 'excluded' } : (lastAttempt(copy, items) ?? { kind: 'next', atMs });
}

/** An entry with an empty name represents a node whose volumes could not be listed. */
const entryOf = (copy: VolumeCopy, { volumes = [] }: Backup): SavedVolume | undefined =>
  volumes.find((saved) => [copy.name, ''].includes(saved.name) && hasDataOf(saved, copy.placement ?? copy));

function nextBackupAtMs(
  copy: VolumeCopy,
  { stacks = [], volumes = [], nextAtMs }: BackupScheduleView,
  backups: readonly Backup[],
): number | undefined {
  const stack =
    copy.placement?.owner?.stack ??
    copy.host?.labels[STACK_LABEL] ??
    backups.flatMap((backup) => entryOf(copy, backup)?.stack ?? [])[0];
  return (
    stacks.find((each) => each.stack === stack)?.nextAtMs ??
    (volumes === 'all' || volumes.includes(copy.name) ? nextAtMs : undefined)
  );
}

/** The managers decide which backup is the newest. A later failure takes precedence over it. */
function lastAttempt(copy: VolumeCopy, backups: readonly Backup[]): VolumeBackup | undefined {
  for (const backup of backups) {
    const { error, sizeBytes } = entryOf(copy, backup) ?? {};
    if (backup.name === copy.placement?.lastBackup?.name) {
      return { kind: 'saved', atMs: backup.endedAtMs, sizeBytes };
    }
    if (error !== undefined) {
      return { kind: 'failed', atMs: backup.endedAtMs, error };
    }
  }
  return undefined;
}
