import { hasShellOperator, splitWords } from '@skep/kernel/split-words';
import { parseBytes, parseDurationMs } from '@skep/kernel/units';

import { asMap } from '../tree/merge.ts';
import type { ScalarTree } from '../tree/tree.ts';
import { byKind, withStructure, list, oneOrMore, scalar, type Shape } from './shapes.ts';

/** A string. Numbers and booleans keep their source text. */
export const text: Shape<string> = scalar((tree) => tree.text, 'a string');

/** Converts YAML's other number notations (`0x10`, `1e3`, `65_536`) to decimal. */
function decimalOf({ text: source, value }: ScalarTree): string {
  if (typeof value === 'number') {
    return String(value);
  }
  return /^\d[\d_]*$/.test(source) ? source.replaceAll('_', '') : source;
}

const numberOf = (pattern: RegExp) => (tree: ScalarTree) =>
  pattern.test(decimalOf(tree)) ? Number(decimalOf(tree)) : undefined;

/** Normalizes `+.5` to `0.5`. */
const withLeadingZeros = (word: string): string => word.replace(/^\+/, '').replace(/(?<!\d)\.(?=\d)/g, '0.');

export const integer: Shape<number> = scalar(numberOf(/^[+-]?\d{1,15}$/), 'an integer');

export const fraction: Shape<number> = scalar(numberOf(/^\d+(?:\.\d*)?$|^\.\d+$/), 'a number such as 0.5');

/** Higher values come first. */
export const priority: Shape<number> = scalar(numberOf(/^-?\d+$/), 'an integer');

/** An octal file mode such as `0440`, quoted or not. */
export const fileMode: Shape<number> = scalar(({ text: digits, value }) => {
  if (typeof value === 'number') {
    return Number.isInteger(value) ? value : undefined;
  }
  return /^[0-7]{3,5}$/.test(digits) ? Number.parseInt(digits, 8) : undefined;
}, 'a file mode such as 0440');

const FLAGS: Readonly<Record<string, boolean>> = {
  true: true,
  yes: true,
  on: true,
  y: true,
  1: true,
  false: false,
  no: false,
  off: false,
  n: false,
  0: false,
};

export const flag: Shape<boolean> = scalar(
  ({ text: word }) => (Object.hasOwn(FLAGS, word.toLowerCase()) ? FLAGS[word.toLowerCase()] : undefined),
  'true or false',
  ['true', 'false'],
);

/** A duration such as `1m30s`, in nanoseconds. A bare number means seconds. */
export const duration: Shape<number> = scalar((tree) => {
  const word = withLeadingZeros(tree.text)
    .replace('\u03BC', 'u')
    .replace(/^([\d.]+)w/, (_all, weeks: string) => `${String(Number(weeks) * 7)}d`);
  const parsed = parseDurationMs(/^\d+(?:\.\d+)?$/.test(word) ? `${word}s` : word);
  return parsed.ok ? Math.round(parsed.value * 1e6) : undefined;
}, 'a duration such as 10s or 1m30s');

/** A size such as `64m`, in bytes. */
export const size: Shape<number> = scalar((tree) => {
  const parsed = parseBytes(withLeadingZeros(decimalOf(tree)));
  return parsed.ok ? parsed.value : undefined;
}, 'a size such as 64m or 2g');

/** A limit for which -1 means unlimited. */
export const limit = (shape: Shape<number>): Shape<number> =>
  withStructure(
    (cursor, report) =>
      cursor.tree.kind === 'scalar' && cursor.tree.text === '-1' ? undefined : shape(cursor, report),
    shape.inside,
  );

export type KeyValues = ReadonlyMap<string, string | null>;

/** A mapping or a list of `KEY=value`, as for labels and environment variables. A missing value is null. */
export const keyValues: Shape<KeyValues> = withStructure(readKeyValues, { held: [text], by: 'name' });

function readKeyValues(...[cursor, report]: Parameters<Shape<KeyValues>>): KeyValues {
  const { tree } = cursor;
  if (tree.kind === 'list') {
    list(text)(cursor, report);
  }
  const map = asMap(tree, 'byKey');
  const found = new Map<string, string | null>();
  for (const [key, { value }] of map.entries) {
    const parsed = text({ tree: value, path: [...cursor.path, key] }, report);
    if (parsed !== undefined) {
      found.set(key, value.kind === 'scalar' && value.value === null ? null : parsed);
    }
  }
  return found;
}

/** Converts key-value pairs to a record. A missing value becomes an empty string. */
export function toRecord(values: KeyValues | undefined): Record<string, string> {
  return Object.fromEntries([...(values ?? [])].map(([key, value]) => [key, value ?? '']));
}

export const texts: Shape<string[]> = oneOrMore(text);

/** A command: a list, or a string that is split into shell words. */
export const commandLine: Shape<string[]> = byKind<string[]>({
  scalar: (cursor, report) => {
    const line = text(cursor, report);
    if (line !== undefined && hasShellOperator(line)) {
      const message =
        'no shell runs this command, so operators such as && ; | > become arguments; wrap it in sh -c "..." or write a list';
      report({ severity: 'warning', path: cursor.path, message });
    }
    return line === undefined ? undefined : splitWords(line);
  },
  list: list(text),
});
