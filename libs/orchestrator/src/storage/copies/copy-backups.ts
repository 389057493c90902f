// Matches the copies on nodes with the copies in backups.
import { compareVersions, newestData, type BackupRecord, type DataClock, type Volume } from '@skep/model';
import { hasDataOf } from '@skep/model/backup-origin';
import type { ReadTx } from '@skep/store';

import { hasOtherData, hasUsers } from './copy-problems.ts';
import type { VolumeIndex } from './volume-index.ts';

/** A volume in a backup. */
export interface BackedUpVolume {
  readonly backup: string;
  /** The name of its node at the time, or the ID if the name was not unique. */
  readonly node: string;
  readonly name: string;
  readonly dataId?: string | undefined;
  readonly clock?: DataClock | undefined;
  readonly isDamaged?: boolean | undefined;
}

type RecordedVolume = BackedUpVolume & { readonly atMs: number };

const intactByName = new WeakMap<BackupRecord, ReadonlyMap<string, RecordedVolume[]>>();

/** The intact backups of a volume name that the cluster state lists. */
export function recordedBackups(tx: ReadTx, name: string): RecordedVolume[] {
  return tx.list('backup').flatMap((record) => {
    const byName =
      intactByName.get(record) ??
      Map.groupBy(
        (record.volumes ?? [])
          .filter(({ error }) => error === undefined)
          .map((volume) => ({ ...volume, backup: record.name, atMs: record.endedAtMs })),
        (volume) => volume.name,
      );
    intactByName.set(record, byName);
    return byName.get(name) ?? [];
  });
}

export const newestFirst = (a: BackedUpVolume, b: BackedUpVolume): number =>
  Number(a.backup < b.backup) - Number(a.backup > b.backup);

const isFrom = ({ node }: BackedUpVolume, { nodeId, nodeName }: Volume): boolean =>
  node === nodeId || node === nodeName;

const haveDataIds = ({ observed }: Volume, { dataId }: BackedUpVolume): boolean =>
  observed?.lineage !== undefined && dataId !== undefined;

export function isBackupOf(copy: Volume, saved: BackedUpVolume): boolean {
  const { name, nodeId, nodeName, observed, expectedDataId } = copy;
  // The slots of the copy need the data that they had, not what the node has now.
  const dataId = hasOtherData(copy) ? expectedDataId : observed?.lineage?.dataId;
  return saved.name === name && hasDataOf(saved, { nodeId, node: nodeName, dataId });
}

/** Without data IDs, a backup from another node may precede a move. That match is safe only if no other copy is in use. */
function mayPrecedeMove(index: VolumeIndex, copy: Volume, saved: BackedUpVolume): boolean {
  const isRival = (other: Volume): boolean =>
    other.id !== copy.id && (hasUsers(other) || (other.stale?.reason !== 'moved' && isFrom(saved, other)));
  return !haveDataIds(copy, saved) && hasUsers(copy) && !index.copies(copy.name).some(isRival);
}

/** Of the backups with the name of a copy, returns the newest of its data, latest first. Several results have diverged. */
export function newestBackupsOf<T extends BackedUpVolume>(
  index: VolumeIndex,
  copy: Volume,
  backups: readonly T[],
): T[] {
  const lineage = copy.observed?.lineage;
  const own = backups.filter((saved) => isBackupOf(copy, saved));
  const dataIds = new Set(own.flatMap(({ dataId }) => dataId ?? []));
  const all = backups.filter((saved) =>
    own.length === 0
      ? mayPrecedeMove(index, copy, saved)
      : isBackupOf(copy, saved) || dataIds.has(saved.dataId ?? ''),
  );
  const inHistory = all.filter(
    ({ clock }) => !lineage || !clock || compareVersions(lineage, { ...lineage, clock }) !== 'diverged',
  );
  return newestAmong(inHistory.length > 0 ? inHistory : all);
}

/** The newest of backups that count as one volume, latest first. The data ID of the latest one replaces earlier IDs. */
export function newestAmong<T extends BackedUpVolume>(backups: readonly T[]): T[] {
  const newest = newestData(backups).sort(newestFirst);
  return newest.filter(({ dataId }) => dataId === newest[0]?.dataId);
}
