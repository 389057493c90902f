/** Series of their own for so many nodes and so many services, by name; totals hold all of them. */
export const NAMED_MAX = 1000;

/** The same ones on each manager, however many there are. */
export function firstByName<T>(items: readonly T[], nameOf: (item: T) => string): readonly T[] {
  return items.length <= NAMED_MAX
    ? items
    : items
        .map((item) => ({ item, name: nameOf(item) }))
        .sort((a, b) => (a.name < b.name ? -1 : 1))
        .slice(0, NAMED_MAX)
        .map(({ item }) => item);
}
