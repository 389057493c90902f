'use client';

import { useState } from 'react';

interface FrozenOrder<T> {
  readonly ordered: readonly T[];
  /** Whether the displayed order differs from the sorted order. */
  readonly isStale: boolean;
  readonly refresh: () => void;
}

interface FreezeOptions {
  readonly isFrozen: boolean;
  /** The user's sort key. Changing it always reorders the rows. */
  readonly scope: string;
}

/**
 * Keeps the row order stable while frozen. Existing rows keep their order, new rows are appended, and removed rows
 * disappear.
 */
export function useFrozenOrder<T>(
  sorted: readonly T[],
  keyOf: (row: T) => string,
  { isFrozen, scope }: FreezeOptions,
): FrozenOrder<T> {
  const [frozen, setFrozen] = useState<{ readonly keys: readonly string[]; readonly scope: string }>({
    keys: [],
    scope,
  });
  const keys = sorted.map(keyOf);
  const isHeld = isFrozen && frozen.scope === scope && frozen.keys.length > 0;
  const isSameOrder =
    frozen.scope === scope &&
    frozen.keys.length === keys.length &&
    frozen.keys.every((key, at) => key === keys[at]);
  if (!isHeld && !isSameOrder) {
    setFrozen({ keys, scope });
  }
  if (!isHeld || isSameOrder) {
    return { ordered: sorted, isStale: false, refresh: () => undefined };
  }
  const rank = new Map(frozen.keys.map((key, at) => [key, at]));
  const ordered = sorted.toSorted(
    (a, b) =>
      (rank.get(keyOf(a)) ?? Number.MAX_SAFE_INTEGER) - (rank.get(keyOf(b)) ?? Number.MAX_SAFE_INTEGER),
  );
  const isStale = ordered.some((row, at) => row !== sorted[at]);
  return {
    ordered,
    isStale,
    refresh: () => {
      setFrozen({ keys, scope });
    },
  };
}
