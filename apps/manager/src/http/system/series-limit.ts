/** Cardinality limit: at most this many nodes and services get their own series. Totals include all of them. */
export const NAMED_MAX = 1000;

/** Applies the limit in name order, so that every manager exports the same series. */
export function firstByName<T>(items: readonly T[], nameOf: (item: T) => string): readonly T[] {
  return items.length <= NAMED_MAX
    ? items
    : items
        .map((item) => ({ item, name: nameOf(item) }))
        .sort((a, b) => (a.name < b.name ? -1 : 1))
        .slice(0, NAMED_MAX)
        .map(({ item }) => item);
}
