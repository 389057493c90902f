import { UNQUOTED_VALUE, valuesOf, type FilterFields } from './filter.ts';

interface Suggestion {
  /** The key of a suggested value. Undefined if the suggestion is a key. */
  readonly key: string | undefined;
  readonly text: string;
  /** The filter text after applying the suggestion. */
  readonly next: string;
}

const SHOWN_MAX = 8;

function keysFor(prefix: string, all: readonly FilterFields[]): readonly string[] {
  return Object.keys(all[0] ?? {}).filter(
    (key) => key.startsWith(prefix) && all.some((fields) => valuesOf(fields, key).length > 0),
  );
}

/** Returns the values that contain `part` and are not `taken`, prefix matches first. */
function valuesFor(part: string, taken: ReadonlySet<string>, values: readonly string[]): readonly string[] {
  const found = new Map<string, string>();
  for (const value of values) {
    const name = value.toLowerCase();
    // Values that need quotes are phrases, often with changing counts, and make poor suggestions.
    if (name.includes(part) && !taken.has(name) && UNQUOTED_VALUE.test(value)) {
      found.set(name, value);
    }
  }
  const isPrefixMatch = (value: string) => Number(value.toLowerCase().startsWith(part));
  return [...found.values()].toSorted(
    (a, b) => isPrefixMatch(b) - isPrefixMatch(a) || a.localeCompare(b, undefined, { numeric: true }),
  );
}

/** Completes the last word of a filter: field keys, or after a colon the values that the rows have. */
export function suggest(text: string, all: readonly FilterFields[]): readonly Suggestion[] {
  const isQuoted = text.split('"').length % 2 === 0;
  if (isQuoted) {
    return [];
  }
  const word = /[^\s"]*$/u.exec(text)?.[0] ?? '';
  const colon = word.search(/[:=]/u);
  const sign = word.startsWith('-') ? '-' : '';
  if (colon < 0) {
    const prefix = word.slice(sign.length);
    const before = text.slice(0, text.length - prefix.length);
    return keysFor(prefix.toLowerCase(), all)
      .slice(0, SHOWN_MAX)
      .map((key) => ({ key: undefined, text: `${key}:`, next: `${before}${key}:` }));
  }
  const key = word.slice(sign.length, colon).toLowerCase();
  const typed = word
    .slice(colon + 1)
    .toLowerCase()
    .split(',');
  const part = typed.at(-1) ?? '';
  const before = text.slice(0, text.length - part.length);
  const values = all.flatMap((fields) => valuesOf(fields, key));
  return valuesFor(part, new Set(typed), values)
    .slice(0, SHOWN_MAX)
    .map((value) => ({ key, text: value, next: `${before}${value}` }));
}
