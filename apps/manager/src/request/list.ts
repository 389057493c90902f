import { SwarmError, ownValue, tryParseJson } from '@skep/kernel';
import { STACK_LABEL } from '@skep/model';

/** The query of every list, after validation. */
export interface ListQuery {
  readonly id?: readonly string[] | undefined;
  readonly name?: readonly string[] | undefined;
  readonly label?: readonly string[] | undefined;
  readonly q?: string | undefined;
  readonly limit?: number | undefined;
  readonly cursor?: string | undefined;
}

/** The fields by which lists filter and sort. */
export interface ListFacts {
  readonly id: string;
  readonly name: string;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** Default: the name. */
  readonly sortKey?: string;
}

/** The default page size. */
export const PAGE_MAX = 10_000;

export interface Page<T> {
  readonly items: T[];
  readonly next?: string;
}

/**
 * Filters, sorts by name and ID, and returns one page. @throws SwarmError `invalid_argument` for a malformed cursor.
 */
export function toPage<T>(items: readonly T[], query: ListQuery, facts: (item: T) => ListFacts): Page<T> {
  const after = query.cursor === undefined ? undefined : decodeCursor(query.cursor);
  const rows: { readonly item: T; readonly key: Key }[] = [];
  for (const item of items) {
    const row = facts(item);
    const key: Key = [row.sortKey ?? row.name, row.id];
    if ((after === undefined || compareKeys(key, after) > 0) && matches(row, query)) {
      rows.push({ item, key });
    }
  }
  rows.sort((a, b) => compareKeys(a.key, b.key));
  const limit = query.limit ?? PAGE_MAX;
  const page = rows.slice(0, limit);
  const last = page.at(-1);
  const hasMore = last !== undefined && rows.at(-1) !== last;
  return { items: page.map(({ item }) => item), ...(hasMore ? { next: encodeCursor(last.key) } : {}) };
}

/**
 * Combines the values of one filter with OR, and the filters with AND. Names and IDs match by prefix, `=name` exactly.
 */
export function matches(facts: ListFacts, query: ListQuery): boolean {
  const { id, name, label, q } = query;
  return (
    isAny(id, (filter) => facts.id.startsWith(filter)) &&
    isAny(name, (filter) => matchesName(facts.name, filter)) &&
    (label === undefined || label.every((filter) => hasLabel(facts.labels, filter))) &&
    (q === undefined || facts.name.toLowerCase().includes(q.toLowerCase()) || facts.id.startsWith(q))
  );
}

/** Returns true if there is no filter or one of its values matches. */
export function isAny<T>(filter: readonly T[] | undefined, predicate: (one: T) => boolean): boolean {
  return filter === undefined || filter.length === 0 || filter.some(predicate);
}

/** Matches the filter `key` or `key=value`. */
export function hasLabel(labels: Readonly<Record<string, string>> | undefined, filter: string): boolean {
  const equals = filter.indexOf('=');
  const key = equals < 0 ? filter : filter.slice(0, equals);
  const value = ownValue(labels, key);
  return value !== undefined && (equals < 0 || value === filter.slice(equals + 1));
}

/** Matches the filter `stack`, if there is one. */
export function isInStack({ labels }: Pick<ListFacts, 'labels'>, stack: string | undefined): boolean {
  return stack === undefined || labels?.[STACK_LABEL] === stack;
}

export function specFacts({ id, spec }: { id: string; spec: Pick<ListFacts, 'name' | 'labels'> }): ListFacts {
  return { id, name: spec.name, labels: spec.labels };
}

function matchesName(name: string, filter: string): boolean {
  return filter.startsWith('=') ? name === filter.slice(1) : name.startsWith(filter);
}

type Key = readonly [name: string, id: string];

function compareKeys(a: Key, b: Key): number {
  return compareText(a[0], b[0]) || compareText(a[1], b[1]);
}

function compareText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function encodeCursor(key: Key): string {
  return Buffer.from(JSON.stringify(key), 'utf8').toString('base64url');
}

function decodeCursor(text: string): Key {
  const key = tryParseJson(Buffer.from(text, 'base64url').toString('utf8'));
  if (Array.isArray(key) && typeof key[0] === 'string' && typeof key[1] === 'string') {
    return [key[0], key[1]];
  }
  throw new SwarmError('invalid_argument', 'invalid cursor; use the value of "next" from the previous page');
}
