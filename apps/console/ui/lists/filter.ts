/** One filter term: free text, `key:value` or `key=value`. A leading `-` negates it. */
export interface Term {
  readonly key: string | undefined;
  /** Alternatives, as in `state:progressing,attention`. */
  readonly values: readonly string[];
  readonly isNegated: boolean;
  /** The term's range in the text. */
  readonly from: number;
  readonly to: number;
}

/** The filterable fields of a row. A field with several values matches if any of them does. */
export type FilterFields = Readonly<Record<string, string | readonly string[] | undefined>>;

/** A value in its original case, and the number of rows that have it. */
export interface ValueCount {
  readonly value: string;
  readonly count: number;
}

/** Counts by key, then by lower-case value. */
export type Counts = ReadonlyMap<string, ReadonlyMap<string, ValueCount>>;

const TERM = /(-)?(?:([\w.]+|label\.[\w./-]+)[:=])?(?:"([^"]*)"?|(\S+))/gu;
/** A key without a value is ignored, so that the list does not change while the user types. */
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

/** Matches values that need no quotes. */
export const UNQUOTED_VALUE = /^[^\s",]+$/u;

/** Parses filter text. Quotes protect spaces and commas. Any input is valid. */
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

/** Returns a row's values for a key. `label.tier` selects the value of one label, which is stored as `tier=web`. */
export function valuesOf(fields: FilterFields, key: string): readonly string[] {
  const value = fields[key.startsWith(LABEL) ? 'label' : key];
  const values = value === undefined ? [] : typeof value === 'string' ? [value] : value;
  if (!key.startsWith(LABEL)) {
    return values;
  }
  const prefix = `${key.slice(LABEL.length)}=`;
  return values
    .filter((label) => label.toLowerCase().startsWith(prefix))
    .map((label) => label.slice(prefix.length));
}

function matchesTerm({ key, values }: Term, fields: FilterFields, names: Counts | undefined): boolean {
  const exactValues = key === undefined ? undefined : names?.get(key);
  const matches = (fieldValue: string) => {
    const candidate = fieldValue.toLowerCase();
    return values.some((value) =>
      exactValues?.has(value) === true ? candidate === value : candidate.includes(value),
    );
  };
  return key === undefined
    ? Object.keys(fields).some((each) => valuesOf(fields, each).some(matches))
    : valuesOf(fields, key).some(matches);
}

/**
 * Returns whether a row matches every term. Values match as substrings, except that those in `names` must match
 * exactly, so that `node:worker-1` does not match worker-10.
 */
export function matchesFilter(terms: readonly Term[], fields: FilterFields, names?: Counts): boolean {
  return terms.every((term) => matchesTerm(term, fields, names) !== term.isNegated);
}
