import { isFromFuture } from '@skep/kernel';
import type { BackupRetention, BackupRecord, DataClock } from '@skep/model';

import { utcTime } from './calendar.ts';
import { copyHealthOf, isGoodBackup } from './health.ts';
import { backupTimeOf } from './names.ts';

const DAY_MS = 86_400_000;

export interface StoredImageCopy {
  readonly backup: string;
  readonly name: string;
  readonly sizeBytes?: number | undefined;
}

export interface StoredVolumeCopy extends StoredImageCopy {
  readonly node: string;
  /** Identifies the data across moves. Absent in the format of 0.2.0. */
  readonly dataId?: string | undefined;
  readonly clock?: DataClock | undefined;
  readonly stack?: string | undefined;
  readonly revision?: number | undefined;
  /** It cannot be restored. `problem` has the reason. */
  readonly isDamaged?: boolean | undefined;
  readonly problem?: string | undefined;
}

type RetentionRecord = Pick<
  BackupRecord,
  'name' | 'rev' | 'error' | 'checkedAtMs' | 'volumes' | 'images' | 'isKeptForVolumes'
> &
  Partial<Pick<BackupRecord, 'endedAtMs'>>;

/** The contents of one destination, and the cluster's records of them. */
export interface RetentionInput {
  readonly keep: BackupRetention;
  /** Names of the state files. */
  readonly backups: readonly string[];
  readonly volumes: readonly StoredVolumeCopy[];
  readonly images: readonly StoredImageCopy[];
  readonly records: readonly RetentionRecord[];
  /** Backups that a restore is reading. They remain complete. */
  readonly inUse: ReadonlySet<string>;
  /** Images that services or their rollback need. */
  readonly neededImages: ReadonlySet<string>;
}

interface RetentionPlan {
  /** Backups to delete completely. */
  readonly remove: readonly string[];
  /** Expired backups that keep their state file and the copies listed below. */
  readonly trim: readonly string[];
  /** All copies that remain, in any backup. */
  readonly volumes: readonly StoredVolumeCopy[];
  readonly images: readonly StoredImageCopy[];
}

/**
 * Decides what remains in a destination. The rules expire backups, but the newest good backup and the newest good copy of
 * every volume and needed image always remain. Nothing expires while there is no good backup.
 */
export function planRetention(input: RetentionInput): RetentionPlan {
  const { backups, volumes, images } = input;
  const all = new Set([...backups, ...[...volumes, ...images].map(({ backup }) => backup)]);
  const lastGood = newestGoodBackup(input);
  const retained =
    lastGood === undefined ? all : new Set([lastGood, ...input.inUse, ...retainedByRules(input)]);
  const last = lastCopies(input);
  const remains = (copy: StoredImageCopy): boolean => retained.has(copy.backup) || last.has(copy);
  const holders = new Set([...last].map(({ backup }) => backup));
  const expired = [...all].filter((name) => !retained.has(name)).sort();
  return {
    remove: expired.filter((name) => !holders.has(name)),
    trim: expired.filter((name) => holders.has(name)),
    volumes: volumes.filter(remains),
    // The images of a backup are deleted together.
    images: [...Map.groupBy(images, ({ backup }) => backup).values()]
      .filter((all) => all.some(remains))
      .flat(),
  };
}

/** Describes what would be lost with a backup. Empty if newer or equally good copies of everything exist. */
export function lastCopiesIn(backup: string, input: RetentionInput): string[] {
  const last = lastCopies(input);
  const isLost = (copy: StoredImageCopy): boolean => copy.backup === backup && last.has(copy);
  return [
    ...(newestGoodBackup(input) === backup ? ['the newest good cluster state'] : []),
    ...input.volumes.filter(isLost).map(({ node, name }) => `the newest copy of volume ${node}/${name}`),
    ...input.images.filter(isLost).map(({ name }) => `the newest copy of image ${name}`),
  ];
}

const recordsByName = ({ records }: RetentionInput): Map<string, RetentionRecord> =>
  new Map(records.filter(({ rev }) => rev !== undefined).map((record) => [record.name, record]));

/** Newest first. A trimmed backup does not count for a rule, because it lacks volumes. */
function completeBackups(input: RetentionInput): string[] {
  const records = recordsByName(input);
  const names = input.backups.filter((name) => records.get(name)?.isKeptForVolumes !== true);
  return names.sort().reverse();
}

function newestGoodBackup(input: RetentionInput): string | undefined {
  const records = recordsByName(input);
  return completeBackups(input).find((name) => {
    const record = records.get(name);
    return record?.checkedAtMs !== undefined && isGoodBackup(record);
  });
}

/** Days, weeks and months are in UTC. Weeks start on Monday. */
const PERIODS = {
  last: (atMs: number) => atMs,
  daily: (atMs: number) => Math.floor(atMs / DAY_MS),
  weekly: (atMs: number) => Math.floor((atMs / DAY_MS + 3) / 7),
  monthly: (atMs: number) => utcTime(atMs).slice(0, 2).join('-'),
} as const satisfies Readonly<Record<keyof BackupRetention, (atMs: number) => number | string>>;

function retainedByRules(input: RetentionInput): string[] {
  const newestFirst = completeBackups(input);
  const records = recordsByName(input);
  // After a backup from the future, all names continue from its time and would fall into one period.
  const timeOf = (name: string): number => {
    const { endedAtMs = Infinity } = records.get(name) ?? {};
    return isFromFuture(backupTimeOf(name), endedAtMs) ? endedAtMs : backupTimeOf(name);
  };
  return Object.entries(PERIODS).flatMap(([rule, periodOf]) => {
    const periods = Map.groupBy(newestFirst, (name) => periodOf(timeOf(name)));
    const count = input.keep[rule as keyof BackupRetention] ?? 0;
    return [...periods.values()].slice(0, count).flatMap((names) => names.slice(0, 1));
  });
}

/** The copies that no rule can remove. */
function lastCopies(input: RetentionInput): Set<StoredImageCopy> {
  const records = recordsByName(input);
  const byLocation = Map.groupBy(input.volumes, ({ node, name }) => `${node}/${name}`);
  const byData = Map.groupBy(
    input.volumes.filter(({ dataId }) => dataId !== undefined),
    ({ name, dataId = '' }) => `${name}/${dataId}`,
  );
  const byImage = Map.groupBy(
    input.images.filter(({ name }) => input.neededImages.has(name)),
    ({ name }) => name,
  );
  return new Set([
    ...[...byData.values(), ...byImage.values()].flatMap((copies) => newestUsable(copies, records)),
    // Any newer copy from the same node releases a copy without a data ID.
    ...[...byLocation.values()]
      .flatMap((copies) => newestUsable(copies, records))
      .filter(({ dataId }) => dataId === undefined),
  ]);
}

/**
 * Returns the newest good copy, plus a newer suspect one. If all copies are damaged, returns the newest. One backup can
 * hold the same data from several nodes, and then all of those copies count.
 */
function newestUsable<T extends StoredImageCopy>(
  copies: readonly T[],
  records: ReadonlyMap<string, RetentionRecord>,
): T[] {
  const newestOf = (some: readonly T[]): T[] => {
    const newest = some.reduce((name, { backup }) => (backup > name ? backup : name), '');
    return some.filter(({ backup }) => backup === newest);
  };
  const usable = copies.filter((copy) => copyHealthOf(records.get(copy.backup), copy) !== 'damaged');
  const good = usable.filter((copy) => copyHealthOf(records.get(copy.backup), copy) === 'good');
  return usable.length === 0 ? newestOf(copies) : [...newestOf(good), ...newestOf(usable)];
}
