import type { ResponseOf, VolumeView } from '@skep/contract';

type Schedule = ResponseOf<'getBackupSchedule'>['schedule'];
type Backup = ResponseOf<'listBackups'>['items'][number];

/** How a volume is kept safe. */
export type VolumeBackup =
  /** The newest backup that has it. */
  | { readonly kind: 'saved'; readonly atMs: number; readonly sizeBytes: number | undefined }
  /** The newest backup was to have it, and has not. */
  | { readonly kind: 'failed'; readonly atMs: number; readonly error: string }
  /** Backups hold it from the next one on. */
  | { readonly kind: 'next'; readonly atMs: number }
  /** Backups are made without it. */
  | { readonly kind: 'left out' }
  | { readonly kind: 'no schedule' }
  /** Its files are elsewhere, and safe or not there. */
  | { readonly kind: 'elsewhere'; readonly place: string }
  /** Without a name of its own no backup has it. */
  | { readonly kind: 'anonymous' };

export function volumeBackup(
  volume: Pick<VolumeView, 'name' | 'node' | 'isAnonymous' | 'mountedFrom'>,
  schedule: Schedule,
  backups: readonly Backup[],
): VolumeBackup {
  if (volume.mountedFrom !== undefined) {
    return { kind: 'elsewhere', place: volume.mountedFrom };
  }
  if (volume.isAnonymous) {
    return { kind: 'anonymous' };
  }
  if (schedule === null) {
    return { kind: 'no schedule' };
  }
  const { volumes, nextAtMs } = schedule;
  if (volumes === undefined || (volumes !== 'all' && !volumes.includes(volume.name))) {
    return { kind: 'left out' };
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
