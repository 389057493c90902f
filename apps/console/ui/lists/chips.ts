import {
  UNQUOTED_VALUE,
  parseFilter,
  valuesOf,
  type ValueCount,
  type Counts,
  type FilterFields,
  type Term,
} from './filter.ts';

/** A clickable filter term and the number of rows that it matches. */
export interface Chip {
  readonly key: string;
  readonly value: string;
  readonly count: number;
  /** Whether the filter currently includes or excludes this value. */
  readonly choice: 'only' | 'not' | undefined;
  /** The filter text after a click. */
  readonly next: string;
}

/** Chips per key, for the most frequent values. The other values are available as suggestions. */
const VALUES_MAX = 6;
const STATES: readonly string[] = ['healthy', 'progressing', 'attention'];
/** State families are valid values even if no row has them. */
const FAMILIES: readonly string[] = [...STATES, 'waiting', 'warning', 'inactive'];

function countValues(all: readonly FilterFields[], key: string): ReadonlyMap<string, ValueCount> {
  const initial = key === 'state' ? FAMILIES : [];
  const counts = new Map(initial.map((value) => [value, { value, count: 0 }]));
  for (const fields of all) {
    const names = valuesOf(fields, key).map((value) => value.toLowerCase());
    valuesOf(fields, key).forEach((value, at) => {
      const name = names[at] ?? '';
      // A row can have the same value twice in different case.
      if (names.lastIndexOf(name) === at) {
        const counted = counts.get(name) ?? { value, count: 0 };
        counts.set(name, Object.assign(counted, { value, count: counted.count + 1 }));
      }
    });
  }
  return counts;
}

/** Counts the rows per value of each key. */
export function countFieldValues(all: readonly FilterFields[], keys: readonly string[]): Counts {
  return new Map(keys.map((key) => [key, countValues(all, key)]));
}

/** Replaces the values of one term in the text. Without values, it removes the term. */
function withValues(text: string, term: Term, values: readonly string[]): string {
  const { key = '', isNegated, from, to } = term;
  const replacement = values.length === 0 ? '' : `${isNegated ? '-' : ''}${key}:${values.join(',')}`;
  return [text.slice(0, from).trimEnd(), replacement, text.slice(to).trimStart()]
    .filter((part) => part !== '')
    .join(' ');
}

/**
 * Adds a value to the filter text, or removes it if present. Complete values of the key are kept, and a partial one
 * (`node:wor`) is replaced. Other input stays unchanged at the end, where the cursor is.
 */
export function toggleValue(
  text: string,
  { key, value }: Pick<Chip, 'key' | 'value'>,
  isName: (value: string) => boolean,
): string {
  const target = value.toLowerCase();
  const terms = parseFilter(text).filter((term) => term.key === key);
  const matching = terms.filter(({ values }) => values.includes(target));
  if (matching.length > 0) {
    // Edit from the end, so that earlier offsets stay valid.
    return matching.toReversed().reduce((rest, term) => {
      const others = term.values.filter((each) => each !== target);
      return withValues(rest, term, others);
    }, text);
  }
  const open = terms.find(({ isNegated }) => !isNegated);
  return open === undefined
    ? [`${key}:${value}`, text.trimStart()].filter((part) => part !== '').join(' ')
    : withValues(text, open, [...open.values.filter(isName), value]);
}

/**
 * Returns the most frequent values and the selected ones. They are sorted by name, so that chips do not move as counts
 * change.
 */
function offeredValues(
  values: ReadonlyMap<string, ValueCount>,
  selected: ReadonlySet<string>,
): readonly string[] {
  const names = [...values.keys()].filter((name) => UNQUOTED_VALUE.test(name));
  const frequent = names
    .toSorted((a, b) => (values.get(b)?.count ?? 0) - (values.get(a)?.count ?? 0) || (a < b ? -1 : 1))
    .slice(0, VALUES_MAX);
  return [...new Set([...frequent, ...names.filter((name) => selected.has(name))])].toSorted((a, b) =>
    a.localeCompare(b, undefined, { numeric: true }),
  );
}

function chipsOfKey(
  key: string,
  values: ReadonlyMap<string, ValueCount>,
  { text, total }: { readonly text: string; readonly total: number },
): readonly Chip[] {
  const selections = new Map<string, Chip['choice']>();
  for (const term of parseFilter(text)) {
    if (term.key === key) {
      term.values.forEach((value) => selections.set(value, term.isNegated ? 'not' : 'only'));
    }
  }
  const isName = (value: string) => UNQUOTED_VALUE.test(value) && values.has(value);
  const chips = (key === 'state' ? STATES : offeredValues(values, new Set(selections.keys()))).flatMap(
    (name) => {
      const { value, count } = values.get(name) ?? { value: name, count: 0 };
      const choice = selections.get(name);
      const next = toggleValue(text, { key, value }, isName);
      return count === 0 && choice === undefined ? [] : [{ key, value, count, choice, next }];
    },
  );
  // A value that all rows share is useless as a filter.
  const isUseful =
    key === 'state' || chips.some(({ count, choice }) => count < total || choice !== undefined);
  return isUseful ? chips : [];
}

/** Returns the chips for the filter `text` over `total` rows. */
export function chipsOf(counts: Counts, text: string, total: number): readonly Chip[] {
  return [...counts].flatMap(([key, values]) => chipsOfKey(key, values, { text, total }));
}

/** Compares chips by value. Rows change many times a second, but chips rarely do. */
export function areSameChips(some: readonly Chip[], others: readonly Chip[]): boolean {
  return (
    some.length === others.length &&
    some.every((chip, at) => {
      const other = others[at];
      return (
        chip.key === other?.key &&
        chip.value === other.value &&
        chip.count === other.count &&
        chip.choice === other.choice &&
        chip.next === other.next
      );
    })
  );
}
