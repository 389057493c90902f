import { isFromFuture } from '@skep/kernel';
import { newestData, type BackupRetention, type BackupRecord } from '@skep/model';

import { utcTime } from './calendar.ts';
import { copyHealthOf, isGoodBackup } from './health.ts';
import { backupTimeOf } from './names.ts';
import { isSameScope, type BackupSchedule, type BackupScope } from './schedules.ts';
import { findShrinkages, type Shrinkage } from './shrinkage.ts';
import {
  backupNamesIn,
  type DestinationContents,
  type StoredImageCopy,
  type StoredVolumeCopy,
} from './status.ts';

const DAY_MS = 86_400_000;
const MANUAL_KEEP_MS = 30 * DAY_MS;

type RetentionRecord = Pick<BackupRecord, 'name'> & Partial<BackupRecord>;
type Rules = Pick<BackupSchedule, 'stack' | 'keep'>;

/** The contents of one destination, and what is known about them. */
export interface RetentionInput extends Omit<DestinationContents, 'statuses'> {
  readonly keep: BackupRetention;
  readonly stacks?: readonly Rules[] | undefined;
  readonly records: readonly RetentionRecord[];
  /** Backups that a restore is reading. They remain complete. */
  readonly inUse: ReadonlySet<string>;
  /** Images that services or their rollback need. */
  readonly neededImages: ReadonlySet<string>;
}

export interface RetentionPlan {
  /** Backups to delete completely. */
  readonly remove: readonly string[];
  /** Expired backups that keep their state file and some copies. */
  readonly trim: readonly string[];
  /** The copies to delete, from any backup. */
  readonly volumes: readonly StoredVolumeCopy[];
  readonly images: readonly StoredImageCopy[];
  readonly shrinkages: readonly Shrinkage[];
}

/**
 * Decides what to delete from a destination. The rules of each schedule expire its backups, but its newest good backup, the
 * newest good copy of every volume and needed image, and the backup before a shrinkage remain. Nothing of a schedule
 * expires while it has no good backup. Whatever would remain without a manual backup also remains with it.
 */
export function planRetention(input: RetentionInput): RetentionPlan {
  const { volumes, images } = input;
  const all = backupNamesIn(input);
  const records = recordsByName(input);
  const scheduled = subset(input, (name) => records.get(name)?.isManual !== true);
  // Ages end at the backup before the newest, so that one run with a wrong clock expires nothing.
  const [newest = '', previous = newest] = completeBackups(scheduled);
  const nowMs = timeOf(previous, records);
  const isRecentManual = (name: string): boolean =>
    records.get(name)?.isManual === true && nowMs - timeOf(name, records) < MANUAL_KEEP_MS;
  const views = [scheduled, subset(input, (name) => !isRecentManual(name))];
  const shrinkages = views.flatMap((view) => shrinkagesIn(view, nowMs));
  const retained = new Set([
    ...input.inUse,
    ...[...all].filter(isRecentManual),
    ...retainedBySchedules(scheduled),
    ...[newestGoodBackup(input, {}) ?? []].flat(),
    ...shrinkages.filter(({ isKept }) => isKept).map(({ copy }) => copy.backup),
  ]);
  const last = new Set(views.flatMap((view) => [...lastCopies(view)]));
  const remains = (copy: StoredImageCopy): boolean => retained.has(copy.backup) || last.has(copy);
  const holders = new Set([...last].map(({ backup }) => backup));
  const expired = [...all].filter((name) => !retained.has(name)).sort();
  return {
    remove: expired.filter((name) => !holders.has(name)),
    trim: expired.filter((name) => holders.has(name)),
    volumes: volumes.filter((copy) => !remains(copy)),
    // The images of a backup are deleted together.
    images: [...Map.groupBy(images, ({ backup }) => backup).values()]
      .filter((all) => !all.some(remains))
      .flat(),
    shrinkages,
  };
}

function subset(input: RetentionInput, isIncluded: (name: string) => boolean): RetentionInput {
  return {
    ...input,
    backups: input.backups.filter(isIncluded),
    volumes: input.volumes.filter(({ backup }) => isIncluded(backup)),
    images: input.images.filter(({ backup }) => isIncluded(backup)),
  };
}

/** The backups of a stack whose schedule was removed all remain. */
function retainedBySchedules(input: RetentionInput): string[] {
  const records = recordsByName(input);
  return [...Map.groupBy(backupNamesIn(input), (name) => records.get(name)?.stack)].flatMap(
    ([stack, names]) => {
      const keep =
        stack === undefined ? input.keep : input.stacks?.find((each) => each.stack === stack)?.keep;
      const lastGood = newestGoodBackup(input, { stack });
      return keep === undefined || lastGood === undefined
        ? names
        : [
            lastGood,
            ...retainedByRules({
              ...input,
              keep,
              backups: input.backups.filter((name) => names.includes(name)),
            }),
          ];
    },
  );
}

function shrinkagesIn(input: RetentionInput, nowMs: number): Shrinkage[] {
  const records = recordsByName(input);
  const markOf = ({ backup, node, name }: StoredVolumeCopy): number | undefined =>
    records.get(backup)?.volumes?.find((each) => each.node === node && each.name === name)?.shrankAtMs;
  const intact = input.volumes.filter((copy) => copyHealthOf(records.get(copy.backup), copy) !== 'damaged');
  return groupByData(intact).flatMap((copies) => findShrinkages(copies, markOf, nowMs));
}

function groupByData(volumes: readonly StoredVolumeCopy[]): StoredVolumeCopy[][] {
  const identified = volumes.filter(({ dataId }) => dataId !== undefined);
  return [...Map.groupBy(identified, ({ name, dataId = '' }) => `${name}/${dataId}`).values()];
}

/** Describes what would be lost with a backup. Empty if newer or equally good copies of everything exist. */
export function lastCopiesIn(backup: string, input: RetentionInput): string[] {
  const last = lastCopies(input);
  const only = input.backups.length === 1 && input.backups[0] === backup ? ['the only cluster state'] : [];
  const isLost = (copy: StoredImageCopy): boolean => copy.backup === backup && last.has(copy);
  return [
    ...(newestGoodBackup(input, {}) === backup ? ['the newest good cluster state'] : only),
    ...input.volumes.filter(isLost).map(({ node, name }) => `the newest copy of volume ${node}/${name}`),
    ...input.images.filter(isLost).map(({ name }) => `the newest copy of image ${name}`),
    ...(recordsByName(input).get(backup)?.keptForShrunk ?? []).map(
      (name) => `the last copy of volume ${name} before it shrank`,
    ),
  ];
}

const recordsByName = ({ records }: RetentionInput): Map<string, RetentionRecord> =>
  new Map(records.filter(({ rev }) => rev !== undefined).map((record) => [record.name, record]));

/** Newest first. A trimmed or interrupted backup does not count for a rule, because it lacks volumes. */
function completeBackups(input: RetentionInput): string[] {
  const records = recordsByName(input);
  const names = input.backups.filter(
    (name) => records.get(name)?.isKeptForVolumes !== true && records.get(name)?.isUnfinished !== true,
  );
  return names.sort().reverse();
}

function newestGoodBackup(input: RetentionInput, scope: BackupScope): string | undefined {
  const records = recordsByName(input);
  return completeBackups(input).find((name) => {
    const record = records.get(name);
    return record?.checkedAtMs !== undefined && isGoodBackup(record) && isSameScope(record, scope);
  });
}

/** Days, weeks and months are in UTC. Weeks start on Monday. */
const PERIODS = {
  last: (atMs: number) => atMs,
  daily: (atMs: number) => Math.floor(atMs / DAY_MS),
  weekly: (atMs: number) => Math.floor((atMs / DAY_MS + 3) / 7),
  monthly: (atMs: number) => utcTime(atMs).slice(0, 2).join('-'),
} as const satisfies Readonly<Record<keyof BackupRetention, (atMs: number) => number | string>>;

/** After a backup from the future, all names continue from its time and would fall into one period. */
function timeOf(name: string, records: ReadonlyMap<string, RetentionRecord>): number {
  const { endedAtMs = Infinity } = records.get(name) ?? {};
  return isFromFuture(backupTimeOf(name), endedAtMs) ? endedAtMs : backupTimeOf(name);
}

function retainedByRules(input: RetentionInput): string[] {
  const newestFirst = completeBackups(input);
  const records = recordsByName(input);
  return Object.entries(PERIODS).flatMap(([rule, periodOf]) => {
    const periods = Map.groupBy(newestFirst, (name) => periodOf(timeOf(name, records)));
    const count = input.keep[rule as keyof BackupRetention] ?? 0;
    return [...periods.values()].slice(0, count).flatMap((names) => names.slice(0, 1));
  });
}

/** The copies that no rule can remove. */
function lastCopies(input: RetentionInput): Set<StoredImageCopy> {
  const records = recordsByName(input);
  const byLocation = Map.groupBy(input.volumes, ({ node, name }) => `${node}/${name}`);
  const byImage = Map.groupBy(
    input.images.filter(({ name }) => input.neededImages.has(name)),
    ({ name }) => name,
  );
  return new Set([
    ...[...groupByData(input.volumes), ...byImage.values()].flatMap((copies) =>
      newestUsable(copies, records),
    ),
    // Any newer copy from the same node releases a copy without a data ID.
    ...[...byLocation.values()]
      .flatMap((copies) =>
        newestUsable(
          copies.map((copy) => ({ ...copy, dataId: undefined, clock: undefined, copy })),
          records,
        ),
      )
      .map(({ copy }) => copy)
      .filter(({ dataId }) => dataId === undefined),
  ]);
}

/**
 * Returns the newest good copy, plus a newer suspect one. If all copies are damaged, returns the newest. Copies that
 * have diverged all count.
 */
function newestUsable<T extends StoredImageCopy>(
  copies: readonly T[],
  records: ReadonlyMap<string, RetentionRecord>,
): T[] {
  const usable = copies.filter((copy) => copyHealthOf(records.get(copy.backup), copy) !== 'damaged');
  const good = usable.filter((copy) => copyHealthOf(records.get(copy.backup), copy) === 'good');
  return usable.length === 0 ? newestData(copies) : [...newestData(good), ...newestData(usable)];
}
