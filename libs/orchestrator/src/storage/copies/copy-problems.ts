import { newestData, type Volume } from '@skep/model';

import type { VolumeIndex } from './volume-index.ts';

/**
 * Why no task may start on a copy. `empty` and `absent`: its data is missing. `outdated`: the data has had a newer state.
 * `diverged`: another copy has different writes. `superseded`: its slots wait for a copy that no node has reported.
 */
export type CopyProblem = 'empty' | 'absent' | 'outdated' | 'diverged' | 'superseded';

export const hasUsers = ({ users = [] }: Volume): boolean => users.length > 0;

/** Returns the copies that none of the others supersedes. */
export const newestCopies = (copies: readonly Volume[]): Volume[] =>
  newestData(copies.map((copy) => ({ ...copy.observed?.lineage, copy }))).map(({ copy }) => copy);

/** Returns the other current copies of the same data. Two copies that are both bound do not conflict. */
export function rivalsOf(index: VolumeIndex, copy: Volume): Volume[] {
  const { lineage, copyId } = copy.observed ?? {};
  const isSettled = ({ stale, pendingMark }: Volume): boolean =>
    stale === undefined && pendingMark === undefined;
  if (lineage === undefined || !isSettled(copy)) {
    return [];
  }
  return index
    .copiesOfData(copy.name, lineage.dataId)
    .filter(({ observed }) => observed?.copyId !== copyId)
    .filter((other) => isSettled(other) && !(hasUsers(copy) && hasUsers(other)));
}

/** The problem that also stops the running tasks of a copy. */
export function faultOf({ observed, pendingMark, outdatedBy }: Volume): CopyProblem | undefined {
  // The report that confirms a pending mark also shows the result of the restore or choice behind it.
  const missing = pendingMark === undefined ? observed?.missing : undefined;
  return missing ?? (outdatedBy === undefined ? undefined : 'outdated');
}

/** An `expectedDataId` that no copy has, so that a user must select one. */
export const UNIDENTIFIED_DATA = '?';

/** Whether the node has other data under this name than the slots had in a restored cluster state. */
export const hasOtherData = ({ expectedDataId = '', observed }: Volume): boolean =>
  !['', observed?.lineage?.dataId].includes(expectedDataId);

/** Whether the slots of a copy belong to data that it does not have. */
export const isSuperseded = (copy: Volume): boolean =>
  hasUsers(copy) && (copy.stale !== undefined || hasOtherData(copy));

export function problemOf(index: VolumeIndex, copy: Volume): CopyProblem | undefined {
  if (isSuperseded(copy)) {
    return 'superseded';
  }
  const fault = copy.stale === undefined ? faultOf(copy) : undefined;
  const rivals = rivalsOf(index, copy);
  if (fault !== undefined || rivals.length === 0) {
    return fault;
  }
  const newest = newestCopies([copy, ...rivals]);
  if (!newest.includes(copy)) {
    return 'outdated';
  }
  return newest.length > 1 ? 'diverged' : undefined;
}
