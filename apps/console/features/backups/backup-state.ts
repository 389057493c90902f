import type { ResponseOf } from '@skep/contract';
import type { ViewState } from '@skep/reasons';

export type Backup = ResponseOf<'listBackups'>['items'][number];

/** Whether the backup has a file that passed its last check. */
export function isValid({ rev, error }: Backup): boolean {
  return rev !== undefined && error === undefined;
}

/** The volumes and images that a backup lacks, each with its error. */
export function failedParts({ volumes = [], images = [] }: Backup): readonly string[] {
  return [...volumes.map((each) => ({ ...each, name: `${each.node}/${each.name}` })), ...images].flatMap(
    ({ name, error }) => (error === undefined ? [] : [`${name}: ${error}`]),
  );
}

/** The size of a backup with its volumes and images, or what it added to the destination after deduplication. */
export function bytesOf(backup: Backup, kind: 'sizeBytes' | 'uploadedBytes'): number | undefined {
  const { sizeBytes, volumes = [], images = [] } = backup;
  // Version 0.2.0 uploaded every volume in full.
  const parts = [...volumes, ...images].map((part) => part[kind] ?? part.sizeBytes ?? 0);
  return sizeBytes === undefined ? undefined : parts.reduce((sum, bytes) => sum + bytes, sizeBytes);
}

/** Returns a backup's status: damaged if its file is unreadable, failed if it has no file. */
export function backupState(backup: Backup): ViewState {
  if (backup.isKeptForVolumes === true && backup.error === undefined) {
    return { family: 'off', glyph: 'paused', label: 'backup.keptForVolumes' };
  }
  if (isValid(backup) && failedParts(backup).length > 0) {
    return { family: 'warn', glyph: 'attention', label: 'backup.incomplete' };
  }
  if (isValid(backup)) {
    return { family: 'ok', glyph: 'complete', label: 'backup.good' };
  }
  return backup.rev === undefined
    ? { family: 'bad', glyph: 'failed', label: 'backup.failed' }
    : { family: 'bad', glyph: 'rejected', label: 'backup.damaged' };
}

/** Object kinds in a backup's summary, in display order. */
const SUMMARY_KINDS = [
  'service',
  'stack',
  'secret',
  'config',
  'network',
  'node',
  'user',
  'volume',
  'image',
] as const;

export function contentsOf({ contents = {}, volumes = [], images = [] }: Backup): readonly {
  readonly kind: (typeof SUMMARY_KINDS)[number];
  readonly count: number;
}[] {
  const saved = (parts: readonly { readonly error?: string | undefined }[]) =>
    parts.filter(({ error }) => error === undefined).length;
  // `contents.volume` counts the records in the store, not the data in the backup.
  const counts: Record<string, number> = { ...contents, volume: saved(volumes), image: saved(images) };
  return SUMMARY_KINDS.flatMap((kind) => {
    const count = counts[kind] ?? 0;
    return count === 0 ? [] : [{ kind, count }];
  });
}
