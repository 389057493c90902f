/** One condition of the filter language: free text, or `key:value` and `key=value`; a leading `-` turns it round. */
export interface Term {
  readonly key: string | undefined;
  /** Any of them will do: `state:progressing,attention`. */
  readonly values: readonly string[];
  readonly isNegated: boolean;
  /** Where it stands in the text. */
  readonly from: number;
  readonly to: number;
}

/** What a row can be asked about; several values of a key mean any of them. */
export type Facts = Readonly<Record<string, string | readonly string[] | undefined>>;

/** How many rows have a value, and how it is spelt. */
export interface Counted {
  readonly value: string;
  readonly count: number;
}

/** By key, then by value in small letters. */
export type Counts = ReadonlyMap<string, ReadonlyMap<string, Counted>>;

const TERM = /(-)?(?:([\w.]+|label\.[\w./-]+)[:=])?(?:"([^"]*)"?|(\S+))/gu;
/** A key whose value is yet to come asks for nothing: the list stays while somebody types. */
const OPEN_KEY = /^(?:[\w.]+|label\.[\w./-]+)[:=]$/u;
const LABEL = 'label.';

/** Values that saved links from Skep 0.2 contain, by `key:value`. */
const ALIASES: ReadonlyMap<string, string> = new Map([
  ['state:ok', 'healthy'],
  ['state:go', 'progressing'],
  ['state:wait', 'waiting'],
  ['state:bad', 'attention'],
  ['state:warn', 'warning'],
  ['state:off', 'inactive'],
  ['kind:plain', 'standalone'],
]);

/** What can stand in a filter without quotes, and beside other values. */
export const PLAIN = /^[^\s",]+$/u;

/** Parses what was typed. Quotes keep spaces and commas together; anything is a valid filter. */
export function parseFilter(text: string): readonly Term[] {
  const terms: Term[] = [];
  for (const match of text.matchAll(TERM)) {
    const [, minus, key, quoted, plain = ''] = match;
    const parts = quoted === undefined && key !== undefined ? plain.split(',') : [quoted ?? plain];
    const values = parts
      .filter((part) => part !== '')
      .map((part) => ALIASES.get(`${key ?? ''}:${part}`.toLowerCase()) ?? part.toLowerCase());
    if (values.length > 0 && !(key === undefined && OPEN_KEY.test(plain))) {
      const to = match.index + match[0].length;
      terms.push({ key: key?.toLowerCase(), values, isNegated: minus !== undefined, from: match.index, to });
    }
  }
  return terms;
}

/** What a row says to a key. `label.tier` asks for the value of one label: labels are told as `tier=web`. */
export function valuesOf(facts: Facts, key: string): readonly string[] {
  const value = facts[key.startsWith(LABEL) ? 'label' : key];
  const values = value === undefined ? [] : typeof value === 'string' ? [value] : value;
  if (!key.startsWith(LABEL)) {
    return values;
  }
  const begin = `${key.slice(LABEL.length)}=`;
  return values
    .filter((label) => label.toLowerCase().startsWith(begin))
    .map((label) => label.slice(begin.length));
}

function holds({ key, values }: Term, facts: Facts, names: Counts | undefined): boolean {
  const known = key === undefined ? undefined : names?.get(key);
  const isMeant = (said: string) => {
    const candidate = said.toLowerCase();
    return values.some((value) =>
      known?.has(value) === true ? candidate === value : candidate.includes(value),
    );
  };
  return key === undefined
    ? Object.keys(facts).some((each) => valuesOf(facts, each).some(isMeant))
    : valuesOf(facts, key).some(isMeant);
}

/**
 * Whether a row meets every term: by a part of what it has, or by all of it where the value is one of `names`, so that
 * `node:worker-1` does not mean worker-10.
 */
export function matchesFilter(terms: readonly Term[], facts: Facts, names?: Counts): boolean {
  return terms.every((term) => holds(term, facts, names) !== term.isNegated);
}
