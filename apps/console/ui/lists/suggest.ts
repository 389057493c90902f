import { PLAIN, valuesOf, type Facts } from './filter.ts';

/** A completion of the filter text. */
interface Suggestion {
  /** The key of a suggested value. Undefined if the suggestion is a key. */
  readonly key: string | undefined;
  readonly text: string;
  /** The filter text after applying the suggestion. */
  readonly next: string;
}

const SHOWN_MAX = 8;

function keysFor(begun: string, all: readonly Facts[]): readonly string[] {
  return Object.keys(all[0] ?? {}).filter(
    (key) => key.startsWith(begun) && all.some((facts) => valuesOf(facts, key).length > 0),
  );
}

/** Returns the values that contain `part` and are not `taken`, prefix matches first. */
function valuesFor(part: string, taken: ReadonlySet<string>, values: readonly string[]): readonly string[] {
  const found = new Map<string, string>();
  for (const value of values) {
    const name = value.toLowerCase();
    // Values that need quotes are phrases, often with changing counts, and make poor suggestions.
    if (name.includes(part) && !taken.has(name) && PLAIN.test(value)) {
      found.set(name, value);
    }
  }
  const isBegun = (value: string) => Number(value.toLowerCase().startsWith(part));
  return [...found.values()].toSorted(
    (a, b) => isBegun(b) - isBegun(a) || a.localeCompare(b, undefined, { numeric: true }),
  );
}

/** Completes the last word of a filter: field keys, or after a colon the values that the rows have. */
export function suggest(text: string, all: readonly Facts[]): readonly Suggestion[] {
  const isQuoted = text.split('"').length % 2 === 0;
  if (isQuoted) {
    return [];
  }
  const word = /[^\s"]*$/u.exec(text)?.[0] ?? '';
  const colon = word.search(/[:=]/u);
  const sign = word.startsWith('-') ? '-' : '';
  if (colon < 0) {
    const begun = word.slice(sign.length);
    const before = text.slice(0, text.length - begun.length);
    return keysFor(begun.toLowerCase(), all)
      .slice(0, SHOWN_MAX)
      .map((key) => ({ key: undefined, text: `${key}:`, next: `${before}${key}:` }));
  }
  const key = word.slice(sign.length, colon).toLowerCase();
  const given = word
    .slice(colon + 1)
    .toLowerCase()
    .split(',');
  const part = given.at(-1) ?? '';
  const before = text.slice(0, text.length - part.length);
  const values = all.flatMap((facts) => valuesOf(facts, key));
  return valuesFor(part, new Set(given), values)
    .slice(0, SHOWN_MAX)
    .map((value) => ({ key, text: value, next: `${before}${value}` }));
}
