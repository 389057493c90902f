import { isDeepEqual } from '@skep/kernel/deep-equal';

export interface MergedList<T> {
  /** The merged list, with conflicts resolved to mine. */
  readonly value: readonly T[];
  /** The merged list, with conflicts resolved to theirs. */
  readonly theirsFirst: readonly T[];
  readonly hasConflict: boolean;
}

/** Indexes entries by key. Duplicate keys are numbered, so that each entry stays distinct. */
function byKey<T>(items: readonly T[], keyOf: (item: T) => string): ReadonlyMap<string, T> {
  const seen = new Map<string, number>();
  return new Map(
    items.map((item) => {
      const key = keyOf(item);
      const occurrence = seen.get(key) ?? 0;
      seen.set(key, occurrence + 1);
      return [`${String(occurrence)} ${key}`, item];
    }),
  );
}

/** Three-way merge of a list, entry by entry. Additions from both sides are kept. */
export function mergeList<T>(
  base: readonly T[],
  theirs: readonly T[],
  mine: readonly T[],
  keyOf: (item: T) => string,
): MergedList<T> {
  const [baseByKey, theirsByKey, mineByKey] = [base, theirs, mine].map((items) => byKey(items, keyOf)) as [
    ReadonlyMap<string, T>,
    ReadonlyMap<string, T>,
    ReadonlyMap<string, T>,
  ];
  const value: T[] = [];
  const theirsFirst: T[] = [];
  let hasConflict = false;
  for (const key of new Set([...mineByKey.keys(), ...theirsByKey.keys()])) {
    const [old, their, my] = [baseByKey.get(key), theirsByKey.get(key), mineByKey.get(key)];
    const isTheirs = isDeepEqual(old, my);
    const isConflict = !isTheirs && !isDeepEqual(old, their) && !isDeepEqual(my, their);
    const chosen = isTheirs ? their : my;
    const other = isConflict ? their : chosen;
    hasConflict ||= isConflict;
    value.push(...(chosen === undefined ? [] : [chosen]));
    theirsFirst.push(...(other === undefined ? [] : [other]));
  }
  return { value, theirsFirst, hasConflict };
}
