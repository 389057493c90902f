// Decisions that a copy is current or stale. Each is stored in the volume record until the copy's node has it on disk.
import { defined, isDeepEqual } from '@skep/kernel';
import {
  directoryOwnerOf,
  isDataDirectory,
  isNodeLocal,
  mergeClocks,
  type CopyMark,
  type StaleVolume,
  type Volume,
} from '@skep/model';
import type { WriteTx } from '@skep/store';

import { recordedBackups } from './copy-backups.ts';
import { hasUsers } from './copy-problems.ts';
import { VolumeIndex } from './volume-index.ts';

/** The epoch of the last decision that the record knows. */
export const epochOf = ({ pendingMark, observed }: Volume): number =>
  Math.max(pendingMark?.epoch ?? 0, observed?.lineage?.epoch ?? 0);

/** A node keeps the lineage only of data on its own disks. */
const canMark = ({ observed }: Volume): boolean =>
  observed === undefined || observed.lineage !== undefined || isNodeLocal(observed);

/** Queues a mark for the node. Epochs follow the time, so they also exceed those that a restored state has forgotten. */
export function markCopy(tx: WriteTx, copy: Volume, decision: Omit<CopyMark, 'epoch'>): Volume {
  if (!canMark(copy)) {
    return copy;
  }
  const known = new VolumeIndex(tx).copies(copy.name).map(epochOf);
  const epoch = Math.max(Math.floor(tx.nowMs), Math.max(0, ...known) + 1);
  return tx.patch('volume', copy.id, { pendingMark: defined<CopyMark>({ ...decision, epoch }) });
}

export const NO_DOUBTS = { outdatedBy: undefined, expectedDataId: undefined } as const;

/** Makes a copy stale, and removes its bindings. Its files stay. */
export function retireCopy(tx: WriteTx, { id }: Volume, reason: StaleVolume['reason']): void {
  const stale = { reason, sinceMs: tx.nowMs };
  markCopy(tx, tx.patch('volume', id, { ...NO_DOUBTS, users: undefined, stale }), { stale: reason });
}

/** Makes a copy that a user has chosen current, and newer than every known copy and backup of its data. */
export function promoteCopy(
  tx: WriteTx,
  copy: Volume,
  { acceptsEmpty }: Pick<CopyMark, 'acceptsEmpty'>,
): Volume {
  const { id, name, observed, outdatedBy = {} } = copy;
  const clocks = [
    ...new VolumeIndex(tx).copies(name).flatMap((each) => each.observed?.lineage ?? []),
    ...recordedBackups(tx, name),
  ]
    .filter(({ dataId }) => dataId === observed?.lineage?.dataId)
    .map(({ clock = {} }) => clock);
  const current = tx.patch('volume', id, { ...NO_DOUBTS, stale: undefined });
  return observed === undefined && copy.pendingMark === undefined
    ? current
    : markCopy(tx, current, { supersedes: mergeClocks([outdatedBy, ...clocks]), acceptsEmpty });
}

/** The mark that the node of a copy should get now. For a data directory, it also starts the tracking and sets the owner. */
export function dueMarkOf(index: VolumeIndex, copy: Volume): CopyMark | undefined {
  const { name, pendingMark, observed } = copy;
  if (!isDataDirectory(name)) {
    return pendingMark;
  }
  const lineage = observed?.lineage;
  const owners = index.boundServices(copy).flatMap(({ spec }) => directoryOwnerOf(name, spec.labels) ?? []);
  const owner = owners.some((each) => isDeepEqual(each, lineage?.owner)) ? undefined : owners[0];
  const isUntracked = lineage === undefined && (copy.stale !== undefined || hasUsers(copy));
  const mark = pendingMark ?? (isUntracked || owner !== undefined ? { epoch: epochOf(copy) } : undefined);
  return mark !== undefined && canMark(copy)
    ? defined<CopyMark>({ ...mark, owner: owner ?? mark.owner })
    : pendingMark;
}
