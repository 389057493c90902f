import { SwarmError, errorMessage } from '@skep/kernel';
import { backupNamesIn, describeBackups, type BackupResult } from '@skep/orchestrator';

import { compareCopies, copyKey, damagedCopy, type ArchivedVolume } from './archive/archive-catalog.ts';
import { copiesOf, type ArchiveContents } from './archive/stored-backups.ts';

/** What one destination returned, with the records from before the request. */
export interface DestinationListing {
  readonly place: string;
  readonly records: readonly BackupResult[];
  readonly result: PromiseSettledResult<ArchiveContents>;
}

/**
 * Lists each copy once, oldest first. A copy that only a record knows is returned as damaged, so that no caller takes an
 * older one for the newest. @throws SwarmError if no destination responds, or if one is unreachable during recovery.
 */
export function mergeListings(
  listings: readonly DestinationListing[],
  isRecovering: boolean,
): ArchivedVolume[] {
  for (const { place, result } of listings) {
    if (result.status === 'rejected' && listings.every((each) => each.result.status === 'rejected')) {
      throw result.reason;
    }
    if (result.status === 'rejected' && isRecovering) {
      throw new SwarmError(
        'failed_precondition',
        `${place} may have newer backups, but cannot be read: ${errorMessage(result.reason)}. If it is lost, remove it with "swarm backup unschedule --secondary", or replace it with "swarm backup schedule"`,
      );
    }
  }
  const all = listings
    .flatMap(copiesIn)
    .sort((a, b) => Number(a.isDamaged === true) - Number(b.isDamaged === true));
  return [...Map.groupBy(all, copyKey).values()]
    .flatMap((same) =>
      same.slice(0, 1).map((best) => ({ ...best, places: same.flatMap(({ places = [] }) => places) })),
    )
    .sort(compareCopies);
}

function copiesIn({ place, records, result }: DestinationListing): ArchivedVolume[] {
  const unavailable = (known: readonly BackupResult[], problem: string): ArchivedVolume[] =>
    copiesOf(known).map((copy) => damagedCopy(copy, problem));
  if (result.status === 'rejected') {
    return unavailable(records, `${place} cannot be read: ${errorMessage(result.reason)}`);
  }
  const contents = result.value;
  const stored = backupNamesIn(contents);
  return [
    ...copiesOf(describeBackups(contents, { place, nodeId: '' }, records), contents.volumes).map((copy) => ({
      ...copy,
      places: [place],
    })),
    ...unavailable(
      records.filter(({ name }) => !stored.has(name)),
      `the backup is not in ${place} on the leader; check its mount`,
    ),
  ];
}
