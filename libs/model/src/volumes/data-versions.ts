// Decides which copy of some data is current, and which backup of it is the newest. Node names play no part.
import { CLOCK_WRITERS_MAX, type DataClock, type DataVersion } from './volume.ts';

/** How one version relates to another. `diverged`: each has writes that the other lacks. */
export type VersionOrder = 'same' | 'newer' | 'older' | 'diverged' | 'unrelated';

export function compareVersions(one: DataVersion, other: DataVersion): VersionOrder {
  if (one.dataId !== other.dataId) {
    return 'unrelated';
  }
  const [isAhead, isBehind] = [exceeds(one.clock, other.clock), exceeds(other.clock, one.clock)];
  if (isAhead) {
    return isBehind ? 'diverged' : 'newer';
  }
  return isBehind ? 'older' : 'same';
}

const exceeds = (one: DataClock, other: DataClock): boolean =>
  Object.entries(one).some(([writer, count]) => count > (other[writer] ?? 0));

/** The number that users see. A newer version has a higher generation. */
export const generationOf = (clock: DataClock): number =>
  Object.values(clock).reduce((sum, count) => sum + count, 0);

/** Returns the lowest clock that none of the given clocks exceeds. */
export function mergeClocks(clocks: readonly DataClock[]): DataClock {
  const merged = new Map<string, number>();
  for (const [writer, count] of clocks.flatMap((clock) => Object.entries(clock))) {
    merged.set(writer, Math.max(count, merged.get(writer) ?? 0));
  }
  return Object.fromEntries([...merged].slice(-CLOCK_WRITERS_MAX));
}

/** Starts a new generation. The writer moves to the end, so that the limit drops another one. */
export function advanceClock(clock: DataClock, writer: string): DataClock {
  const { [writer]: count = 0, ...others } = clock;
  return mergeClocks([others, { [writer]: count + 1 }]);
}

/** A copy on a node or in a backup. A backup may have no clock. */
export interface DataCandidate {
  readonly dataId?: string | undefined;
  readonly clock?: DataClock | undefined;
  /** The name of the backup. Names sort by time. */
  readonly backup?: string | undefined;
}

/**
 * Returns the candidates that no other candidate with their data ID supersedes, in their given order. One result for a data
 * ID is the current copy or the newest backup. Several results have diverged or are equal, and the caller must not guess.
 */
export function newestData<T extends DataCandidate>(candidates: readonly T[]): T[] {
  const newest = new Map<string | undefined, T[]>();
  for (const candidate of candidates.toSorted(byBackupTime)) {
    const heads = newest.get(candidate.dataId) ?? [];
    if (!heads.some((head) => supersedes(head, candidate))) {
      newest.set(candidate.dataId, [...heads.filter((head) => !supersedes(candidate, head)), candidate]);
    }
  }
  const kept = new Set([...newest.values()].flat());
  return candidates.filter((candidate) => kept.has(candidate));
}

const byBackupTime = ({ backup: a = '' }: DataCandidate, { backup: b = '' }: DataCandidate): number =>
  Number(a > b) - Number(a < b);

/** The time of a backup decides only where clocks do not: a later backup of an older copy is still older. */
function supersedes(one: DataCandidate, other: DataCandidate): boolean {
  const isLater = one.backup !== undefined && other.backup !== undefined && one.backup > other.backup;
  if (one.clock === undefined || other.clock === undefined) {
    return isLater;
  }
  return !exceeds(other.clock, one.clock) && (exceeds(one.clock, other.clock) || isLater);
}
