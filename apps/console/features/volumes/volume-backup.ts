import type { ResponseOf, VolumeView } from '@skep/contract';

type Schedule = ResponseOf<'getBackupSchedule'>['schedule'];
type Backup = ResponseOf<'listBackups'>['items'][number];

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
  /** Its data is on external storage, which backups do not cover. */
  | { readonly kind: 'elsewhere'; readonly location: string }
  /** Anonymous volumes are never backed up. */
  | { readonly kind: 'anonymous' };

export function volumeBackup(
  volume: Pick<VolumeView, 'name' | 'node' | 'isAnonymous' | 'mountedFrom'>,
  schedule: Schedule,
  backups: readonly Backup[],
): VolumeBackup {
  if (volume.mountedFrom !== undefined) {
    return { kind: 'elsewhere', location: volume.mountedFrom };
  }
  if (volume.isAnonymous) {
    return { kind: 'anonymous' };
  }
  if (schedule === null) {
    return { kind: 'no schedule' };
  }
  const { volumes, nextAtMs } = schedule;
  if (volumes === undefined || (volumes !== 'all' && !volumes.includes(volume.name))) {
    return { kind: 'excluded' };
  }
  for (const { endedAtMs, rev, error, volumes: saved = [] } of backups) {
    const found = saved.find(
      ({ node, name }) => node === volume.node && (name === volume.name || name === ''),
    );
    if (found?.error !== undefined) {
      return { kind: 'failed', atMs: endedAtMs, error: found.error };
    }
    if (found !== undefined && rev !== undefined && error === undefined) {
      return { kind: 'saved', atMs: endedAtMs, sizeBytes: found.sizeBytes };
    }
  }
  return { kind: 'next', atMs: nextAtMs };
}
