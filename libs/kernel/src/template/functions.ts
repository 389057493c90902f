import { throwTemplateProblem } from './lexer.ts';
import { checkLength } from './limits.ts';

/** Formats a value like Go's `%v`. */
export function formatValue(value: unknown): string {
  if (value === undefined || value === null) {
    return '<no value>';
  }
  if (Array.isArray(value)) {
    return `[${value.map(formatValue).join(' ')}]`;
  }
  if (typeof value === 'object') {
    const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
    return `map[${entries.map(([key, item]) => `${key}:${formatValue(item)}`).join(' ')}]`;
  }
  return typeof value === 'string' ? value : JSON.stringify(value);
}

/** Go's truthiness for `if`, `and` and `or`: zero values and empty collections are false. */
export function isTrue(value: unknown): boolean {
  if (value === null || typeof value !== 'object') {
    return Boolean(value);
  }
  return (Array.isArray(value) ? value : Object.keys(value)).length > 0;
}

const items = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

function lengthOf(value: unknown): number {
  if (typeof value === 'string') {
    return new TextEncoder().encode(value).length;
  }
  return value !== null && typeof value === 'object'
    ? (Array.isArray(value) ? value : Object.keys(value)).length
    : 0;
}

function elementOf(value: unknown, key: unknown): unknown {
  if (Array.isArray(value)) {
    return value[Number(key)];
  }
  const hasKey = value !== null && typeof value === 'object' && Object.hasOwn(value, String(key));
  return hasKey ? (value as Record<string, unknown>)[String(key)] : undefined;
}

const compare = (a: unknown, b: unknown): number =>
  typeof a === 'number' && typeof b === 'number'
    ? a - b
    : formatValue(a) < formatValue(b)
      ? -1
      : formatValue(a) > formatValue(b)
        ? 1
        : 0;

const FORMATS: Readonly<Record<string, (value: unknown, precision: string | undefined) => string>> = {
  d: formatValue,
  f: (value, precision = '6') => Number(value).toFixed(Math.min(Number(precision), 20)),
  q: (value) => JSON.stringify(formatValue(value)),
  s: formatValue,
  t: formatValue,
  v: formatValue,
  x: (value) => Number(value).toString(16),
};

function printf(format: unknown, ...args: readonly unknown[]): string {
  let next = 0;
  let padding = 0;
  return formatValue(format).replace(/%([-0]*)([1-9]\d*)?(?:\.(\d+))?([a-zA-Z%])/g, (...match: string[]) => {
    const [all = '', flags = '', width = '', precision, verb = ''] = match;
    if (verb === '%') {
      return '%';
    }
    const text =
      FORMATS[verb]?.(args[next], precision) ?? throwTemplateProblem(`printf does not support ${all}`);
    next += 1;
    const size = Math.min(Number(width), 1000);
    padding += size;
    checkLength(padding);
    return flags.includes('-') ? text.padEnd(size) : text.padStart(size, flags.includes('0') ? '0' : ' ');
  });
}

/** Like Go's `fmt.Sprint`: adds a space between two operands if neither is a string. */
const print = (...args: readonly unknown[]): string =>
  args
    .map((value, index) => {
      const needsSpace = index > 0 && typeof value !== 'string' && typeof args[index - 1] !== 'string';
      return `${needsSpace ? ' ' : ''}${formatValue(value)}`;
    })
    .join('');

/** Like `Array.join`, but checks the length of the separators first. @throws LimitError */
export function joinWithinLimit(texts: readonly unknown[], separator: string): string {
  checkLength((texts.length - 1) * separator.length);
  return texts.join(separator);
}

export type TemplateFunctions = Readonly<Record<string, (...args: readonly unknown[]) => unknown>>;

/**
 * The built-in functions of Go templates, plus Docker's. The evaluator implements `and` and `or`, which short-circuit.
 */
export const FUNCTIONS: TemplateFunctions = {
  eq: (first, ...others) => {
    const left = typeof first === 'number' ? first : formatValue(first);
    return others.some((other) => compare(left, other) === 0);
  },
  ge: (a, b) => compare(a, b) >= 0,
  gt: (a, b) => compare(a, b) > 0,
  index: (value, ...keys) => keys.reduce(elementOf, value),
  join: (list, separator) => joinWithinLimit(items(list).map(formatValue), formatValue(separator ?? '')),
  json: (value) => JSON.stringify(value ?? null),
  le: (a, b) => compare(a, b) <= 0,
  len: lengthOf,
  lower: (text) => formatValue(text).toLowerCase(),
  lt: (a, b) => compare(a, b) < 0,
  ne: (a, b) => compare(a, b) !== 0,
  not: (value) => !isTrue(value),
  pad: (text, before, after) =>
    text === ''
      ? ''
      : ' '.repeat(Math.min(Number(before), 1000)) +
        formatValue(text) +
        ' '.repeat(Math.min(Number(after), 1000)),
  print,
  printf,
  println: (...args) => `${args.map(formatValue).join(' ')}\n`,
  slice: (value, from = 0, to) =>
    typeof value === 'string' || Array.isArray(value)
      ? value.slice(Number(from), to === undefined ? undefined : Number(to))
      : undefined,
  split: (text, separator) => formatValue(text).split(formatValue(separator)),
  title: (text) => formatValue(text).replace(/(^|\s)\p{Ll}/gu, (first) => first.toUpperCase()),
  truncate: (text, length) => Array.from(formatValue(text)).slice(0, Number(length)).join(''),
  urlquery: (...args) =>
    encodeURIComponent(print(...args).toWellFormed())
      .replace(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`)
      .replaceAll('%20', '+'),
  upper: (text) => formatValue(text).toUpperCase(),
};
