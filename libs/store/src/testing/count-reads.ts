import { LayeredView } from '../layered-view.ts';
import { ReadQueries, StateView } from '../read-view.ts';
import { StoreState } from '../state.ts';

export interface ReadCounts {
  /** The number of objects that all queries returned. */
  readonly total: number;
  /** The same by query, such as `list service` or `find task slot`. */
  readonly byQuery: Readonly<Record<string, number>>;
}

type Query = (this: unknown, ...args: unknown[]) => unknown;

/** The methods that all other queries use, and how many of their leading arguments name a table or an index. */
const QUERIES = [
  ...[StateView, LayeredView].flatMap(({ prototype }) => [
    { prototype, method: 'get', names: 1 },
    { prototype, method: 'list', names: 1 },
    { prototype, method: 'ownerOf', names: 0 },
  ]),
  { prototype: ReadQueries.prototype, method: 'find', names: 2 },
  { prototype: ReadQueries.prototype, method: 'hasTask', names: 0 },
  { prototype: StateView.prototype, method: 'tasksByService', names: 0 },
  { prototype: StoreState.prototype, method: 'copyObjects', names: 0 },
];

/**
 * Counts the objects that `fn` reads from any store, in views and in transactions. A query that finds nothing counts
 * as one. Calls must not overlap.
 */
export async function countReads(fn: () => unknown): Promise<ReadCounts> {
  const byQuery: Record<string, number> = {};
  const add = (query: string, count: number): void => {
    byQuery[query] = (byQuery[query] ?? 0) + count;
  };
  let depth = 0;
  const restores = QUERIES.map(({ prototype, method, names }) => {
    const original = Reflect.get(prototype, method) as Query;
    const counting: Query = function (...args) {
      const query = [method, ...args.slice(0, names)].join(' ');
      const [key, matches] = args;
      if (typeof matches === 'function') {
        return original.call(this, key, (object: unknown) => {
          add(query, 1);
          return (matches as Query)(object);
        });
      }
      depth += 1;
      const result = original.apply(this, args);
      depth -= 1;
      if (depth === 0) {
        add(query, Math.max(1, sizeOf(result)));
      }
      return result;
    };
    Reflect.set(prototype, method, counting);
    return () => Reflect.set(prototype, method, original);
  });
  try {
    await fn();
  } finally {
    restores.forEach((restore) => restore());
  }
  return { total: Object.values(byQuery).reduce((sum, count) => sum + count, 0), byQuery };
}

function sizeOf(result: unknown): number {
  if (result instanceof StoreState) {
    return Object.values(result.tables).reduce((sum, { size }) => sum + size, 0);
  }
  return Array.isArray(result) ? result.length : 1;
}

/**
 * Compares the reads at two sizes. Returns the queries that grew by more than `factor`, such as
 * `list service: 10 -> 40`. Use 1 for work that must not depend on the size.
 */
export function excessReads(small: ReadCounts, large: ReadCounts, factor: number = 1): string[] {
  return Object.entries(large.byQuery)
    .filter(([query, count]) => count > (small.byQuery[query] ?? 0) * factor)
    .map(([query, count]) => `${query}: ${String(small.byQuery[query] ?? 0)} -> ${String(count)}`);
}
