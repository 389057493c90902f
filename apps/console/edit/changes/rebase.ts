import { isDeepEqual } from '@skep/kernel/deep-equal';

import type { MergedList } from './merge-list.ts';

/** A field that both sides changed to different values. */
export interface Conflict<T> {
  readonly field: keyof T;
  readonly base: T[keyof T];
  readonly theirs: T[keyof T];
  readonly mine: T[keyof T];
}

export interface Rebased<T> {
  /** Their value where only they changed a field, otherwise mine. */
  readonly value: T;
  /** The fields that were taken from theirs. */
  readonly taken: readonly (keyof T)[];
  readonly conflicts: readonly Conflict<T>[];
}

export function changedFields<T extends object>(base: T, other: T): readonly (keyof T)[] {
  return (Object.keys(base) as (keyof T)[]).filter((field) => !isDeepEqual(base[field], other[field]));
}

/** Merge functions for fields with several entries, where both sides may change different entries. */
export type Mergers<T> = {
  readonly [K in keyof T]?: (base: T[K], theirs: T[K], mine: T[K]) => FieldMerge<T[K]>;
};

type FieldMerge<V> = Pick<MergedList<unknown>, 'hasConflict'> & {
  readonly value: V;
  readonly theirsFirst: V;
};

/**
 * Rebases `mine` from `base` onto `theirs`. User input is never dropped: if both sides changed a field, or the same
 * entry of a field in `mergers`, mine wins and a conflict is reported.
 */
export function rebase<T extends object>(base: T, theirs: T, mine: T, mergers: Mergers<T> = {}): Rebased<T> {
  const changedByThem = changedFields(base, theirs);
  const value = { ...mine };
  const taken: (keyof T)[] = [];
  const conflicts: Conflict<T>[] = [];
  for (const field of changedByThem) {
    const merge = mergers[field];
    if (isDeepEqual(base[field], mine[field])) {
      value[field] = theirs[field];
      taken.push(field);
    } else if (isDeepEqual(theirs[field], mine[field])) {
      continue;
    } else if (merge !== undefined) {
      const merged = merge(base[field], theirs[field], mine[field]);
      value[field] = merged.value;
      if (merged.hasConflict) {
        conflicts.push({ field, base: base[field], theirs: merged.theirsFirst, mine: merged.value });
      } else if (!isDeepEqual(merged.value, mine[field])) {
        taken.push(field);
      }
    } else {
      conflicts.push({ field, base: base[field], theirs: theirs[field], mine: mine[field] });
    }
  }
  return { value, taken, conflicts };
}
