import { backupTimeOf } from './names.ts';
import type { StoredVolumeCopy } from './status.ts';

const KEEP_MS = 90 * 86_400_000;

/** The last copy from before a volume became empty, or less than half as large. */
export interface Shrinkage {
  readonly copy: StoredVolumeCopy;
  readonly atMs: number;
  readonly isKept: boolean;
}

/**
 * Finds the shrinkages among the intact copies of one volume. The largest and the latest one are kept for 90 days, and
 * for as long as the volume stays empty. `markOf` returns the time of an earlier finding, because the smaller copy expires.
 */
export function findShrinkages(
  copies: readonly StoredVolumeCopy[],
  markOf: (copy: StoredVolumeCopy) => number | undefined,
  nowMs: number,
): Shrinkage[] {
  const sorted = copies.toSorted((a, b) => (a.backup < b.backup ? -1 : 1));
  const found = sorted.flatMap((copy, index) => {
    const { backup = copy.backup, sizeBytes = Infinity } = sorted[index + 1] ?? {};
    const hasShrunk = backup !== copy.backup && sizeBytes * 2 < (copy.sizeBytes ?? 0);
    const atMs = markOf(copy) ?? (hasShrunk ? backupTimeOf(backup) : undefined);
    return atMs === undefined ? [] : [{ copy, atMs }];
  });
  const recent = found.filter(({ atMs }) => nowMs - atMs < KEEP_MS || sorted.at(-1)?.sizeBytes === 0);
  const largest = recent.toSorted((a, b) => (a.copy.sizeBytes ?? 0) - (b.copy.sizeBytes ?? 0)).at(-1);
  return found.map((each) => ({ ...each, isKept: each === largest || each === recent.at(-1) }));
}
