// Combines what a destination says about its backups with the cluster's records, which can be lost or rewound.
import { defined } from '@skep/kernel';
import type { DataClock, SavedVolume } from '@skep/model';

import { withDamage, withoutDamage, type BackupDamage, type BackupResult } from './health.ts';
import { backupTimeOf } from './names.ts';

/** Marks the damage that a listing shows. It ends when the files are back. */
const UNREADABLE = 'unreadable: ';
const OMITTED = 'see the events of the cluster';

export interface StoredImageCopy {
  readonly backup: string;
  readonly name: string;
  readonly sizeBytes?: number | undefined;
}

export interface StoredVolumeCopy extends StoredImageCopy {
  readonly node: string;
  /** Identifies the data across moves. Absent if the file has no lineage. */
  readonly dataId?: string | undefined;
  readonly clock?: DataClock | undefined;
  readonly stack?: string | undefined;
  readonly revision?: number | undefined;
  /** It cannot be restored. `problem` has the reason. */
  readonly isDamaged?: boolean | undefined;
  readonly problem?: string | undefined;
}

/** The part of a record that is stored in the destination. */
export type BackupStatus = Omit<
  BackupResult,
  'place' | 'dueAtMs' | 'contents' | 'skippedVolumes' | 'expiredBackups' | 'retentionError'
>;

export interface DestinationContents {
  /** Names of the state files. */
  readonly backups: readonly string[];
  readonly volumes: readonly StoredVolumeCopy[];
  readonly images: readonly StoredImageCopy[];
  /** By backup name. A backup may have none. */
  readonly statuses: ReadonlyMap<string, BackupStatus>;
}

/** The names of all backups of which any data is stored. */
export function backupNamesIn({
  backups,
  volumes,
  images,
}: Omit<DestinationContents, 'statuses'>): Set<string> {
  return new Set([...backups, ...[...volumes, ...images].map(({ backup }) => backup)]);
}

/** A status is not encrypted, so it omits the errors that can quote file names or the output of a command. */
export function backupStatusOf(result: BackupResult): BackupStatus {
  const {
    place: _p,
    dueAtMs: _d,
    contents: _c,
    skippedVolumes: _s,
    expiredBackups: _e,
    retentionError: _r,
    ...status
  } = result;
  const redact = <T extends Pick<SavedVolume, 'error' | 'errorCode'>>(part: T): T =>
    part.error === undefined || part.errorCode === 'damaged' ? part : { ...part, error: OMITTED };
  const { volumes, images, history, drill, error, errorCode } = status;
  return defined({
    ...status,
    volumes: volumes?.map(redact),
    images: images?.map(redact),
    history: history && redact(history),
    drill: drill && { ...drill, volumes: drill.volumes.map(redact) },
    error: errorCode === 'hook_failed' ? `backup hook failed: ${OMITTED}` : error,
  });
}

/** Returns the newer of a record and a status. If there is neither, only the name is known, and `rev` is 0. */
export function newerBackupResult(
  about: Pick<BackupResult, 'name' | 'place' | 'nodeId'>,
  record: BackupResult | undefined,
  status: BackupStatus | undefined,
): BackupResult {
  if (status === undefined || (record?.statusVersion ?? -1) >= (status.statusVersion ?? 0)) {
    return record ?? { ...about, endedAtMs: backupTimeOf(about.name), rev: 0 };
  }
  const { dueAtMs, contents, skippedVolumes } = record ?? {};
  return defined({ ...status, place: about.place, dueAtMs, contents, skippedVolumes });
}

/** Completes a result with the stored copies and their identity, and marks what it lists but the destination lacks. */
export function withStoredFiles(result: BackupResult, contents: DestinationContents): BackupResult {
  const clean = withoutDamage(result, UNREADABLE);
  const isOwn = ({ backup }: StoredImageCopy): boolean => backup === result.name;
  const keyOf = ({ node, name }: SavedVolume): string => `${node}/${name}`;
  const stored = new Map(contents.volumes.filter(isOwn).map((copy) => [keyOf(copy), copy]));
  const listed = new Map(clean.volumes?.map((volume) => [keyOf(volume), volume]));
  for (const [key, { node, name, dataId, clock, stack, revision, sizeBytes }] of stored) {
    listed.set(key, defined({ node, name, dataId, clock, stack, revision, sizeBytes, ...listed.get(key) }));
  }
  const storedImages = new Set(contents.images.filter(isOwn).map(({ name }) => name));
  const images =
    clean.images ?? (storedImages.size === 0 ? undefined : [...storedImages].map((name) => ({ name })));
  const damage: BackupDamage[] = [
    ...(contents.backups.includes(result.name) ? [] : [{ message: 'the state file is missing' }]),
    ...[...listed].flatMap(([key, { node, name, error }]) => {
      const problem = stored.has(key) ? stored.get(key)?.problem : 'its head file is missing';
      return error !== undefined || problem === undefined
        ? []
        : { node, name, message: `volume ${name} on ${node}: ${problem}` };
    }),
    ...(clean.images ?? [])
      .filter(({ name, error }) => error === undefined && !storedImages.has(name))
      .map(({ name }) => ({ name, message: `image ${name}: a file is missing` })),
  ];
  const volumes = listed.size === 0 ? clean.volumes : [...listed.values()];
  return withDamage(defined({ ...clean, volumes, images }), damage, UNREADABLE);
}

/** Describes each backup in a destination, oldest first. */
export function describeBackups(
  contents: DestinationContents,
  about: Pick<BackupResult, 'place' | 'nodeId'>,
  records: readonly BackupResult[],
): BackupResult[] {
  const byName = new Map(records.map((record) => [record.name, record]));
  return [...backupNamesIn(contents)]
    .sort()
    .map((name) =>
      withStoredFiles(
        newerBackupResult({ ...about, name }, byName.get(name), contents.statuses.get(name)),
        contents,
      ),
    );
}
