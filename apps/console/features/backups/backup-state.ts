import type { BackupScheduleView, ResponseOf } from '@skep/contract';
import type { ViewState } from '@skep/reasons';

export type Backup = ResponseOf<'listBackups'>['items'][number];

export type StackSchedule = NonNullable<BackupScheduleView['stacks']>[number];

export const isGood = (backup: Backup): boolean => backup.state === 'good';

export const hasVolumes = ({ volumes = [] }: Backup): boolean => volumes.length > 0;

/** The stacks whose data a backup has. */
export function stacksOf({ rev, stack, volumes = [] }: Backup): readonly string[] {
  const names = [stack, ...volumes.map((each) => each.stack)].filter((name) => name !== undefined);
  return rev === undefined ? [] : [...new Set(names)];
}

/** The volumes and images that a backup lacks, each with its error. */
export function failedParts({ volumes = [], images = [] }: Backup): readonly string[] {
  const named = volumes.map((each) => ({
    ...each,
    name: each.name === '' || each.node === '' ? each.name + each.node : `${each.name} (${each.node})`,
  }));
  return [...named, ...images].flatMap(({ name, error }) =>
    error === undefined ? [] : [`${name}: ${error}`],
  );
}

/** The size of a backup with its volumes and images, or what it added to the destination after deduplication. */
export function bytesOf(backup: Backup, kind: 'sizeBytes' | 'uploadedBytes'): number | undefined {
  const { sizeBytes, volumes = [], images = [] } = backup;
  // A part without `uploadedBytes` was uploaded in full.
  const parts = [...volumes, ...images].map((part) => part[kind] ?? part.sizeBytes ?? 0);
  return sizeBytes === undefined ? undefined : parts.reduce((sum, bytes) => sum + bytes, sizeBytes);
}

const STATES = {
  good: { family: 'ok', glyph: 'complete', label: 'backup.good' },
  incomplete: { family: 'warn', glyph: 'attention', label: 'backup.incomplete' },
  damaged: { family: 'bad', glyph: 'rejected', label: 'backup.damaged' },
  failed: { family: 'bad', glyph: 'failed', label: 'backup.failed' },
} as const satisfies Record<string, ViewState>;

export function backupState(backup: Backup): ViewState {
  return backup.isKeptForVolumes === true && isGood(backup)
    ? { family: 'off', glyph: 'paused', label: 'backup.keptForVolumes' }
    : STATES[backup.state];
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

/** Indexes backups by name. Of the records for two destinations, it prefers a good one. */
export function bestByName(backups: readonly Backup[]): ReadonlyMap<string, Backup> {
  return new Map([...backups, ...backups.filter(isGood)].map((backup) => [backup.name, backup]));
}
