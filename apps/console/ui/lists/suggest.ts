import { PLAIN, valuesOf, type Facts } from './filter.ts';

/** A way to go on with a filter. */
interface Suggestion {
  /** The key it is a value of; without one it is a key itself. */
  readonly key: string | undefined;
  readonly text: string;
  /** The whole filter with it. */
  readonly next: string;
}

const SHOWN_MAX = 8;

function keysFor(begun: string, all: readonly Facts[]): readonly string[] {
  return Object.keys(all[0] ?? {}).filter(
    (key) => key.startsWith(begun) && all.some((facts) => valuesOf(facts, key).length > 0),
  );
}

/** Names that have the part in them, those that begin with it first; without those that are `taken`. */
function valuesFor(part: string, taken: ReadonlySet<string>, values: readonly string[]): readonly string[] {
  const found = new Map<string, string>();
  for (const value of values) {
    const name = value.toLowerCase();
    // What needs quotes is a sentence rather than a name, often with counts that change.
    if (name.includes(part) && !taken.has(name) && PLAIN.test(value)) {
      found.set(name, value);
    }
  }
  const isBegun = (value: string) => Number(value.toLowerCase().startsWith(part));
  return [...found.values()].toSorted(
    (a, b) => isBegun(b) - isBegun(a) || a.localeCompare(b, undefined, { numeric: true }),
  );
}

/** How the last word of a filter could go on: keys of the list, and after a colon the values that its rows have. */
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
