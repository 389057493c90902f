import { fail, ok, unwrap, type Result } from '@skep/kernel/errors';
import { tryParseJson } from '@skep/kernel/json';
import { parseBytes, parseDurationMs } from '@skep/kernel/units';

import { formatDataDirectories, parseDataDirectories } from '../volumes/data-directories.ts';
import type { ValueType } from './setting.ts';

const LIST_MAX = 1000;
const ARGUMENTS_MAX = 1024;
const PERCENT_MAX = 1000;

export const invalid = (message: string): Result<never> => fail('invalid_argument', message);
export const quoted = (text: string): string => JSON.stringify(text.slice(0, 80));
export const notValid = (text: string, expected: string): Result<never> =>
  invalid(`${quoted(text)} is not valid; use ${expected}`);

/** Creates a type from a function that returns undefined for an invalid value. */
export function valueType<T>(
  kind: ValueType<T>['kind'],
  expected: string,
  read: (text: string) => T | undefined,
): ValueType<T> {
  const parse = (text: string): Result<T> => {
    const value = read(text);
    return value === undefined ? notValid(text, expected) : ok(value);
  };
  return { kind, expected, parse };
}

export function oneOf<const T extends string>(words: readonly T[]): ValueType<T> {
  const expected = words
    .map(quoted)
    .join(', ')
    .replace(/, (?!.*,)/, ' or ');
  return { ...valueType('choice', expected, (text) => words.find((word) => word === text)), words };
}

export const boolean: ValueType<'true' | 'false'> = { ...oneOf(['true', 'false']), kind: 'boolean' };

/** For the labels that `isLabelSet` reads, which may have no value. */
export const marker: ValueType<'true' | 'false'> = {
  ...boolean,
  parse: (text) => {
    const [word, on] = /^(?:(|true|1|yes|on)|false|0|no|off)$/i.exec(text) ?? [];
    return word === undefined
      ? invalid(`${quoted(text)} is not valid, and counts as true; use ${boolean.expected}`)
      : ok(on === undefined ? 'false' : 'true');
  },
};

export const port = valueType('count', 'a port of the container, from 1 to 65535', (text) =>
  /^[1-9]\d{0,4}$/.test(text) && Number(text) <= 65_535 ? Number(text) : undefined,
);

function decimalIn(text: string, min: number, max: number): number | undefined {
  const value = Number(text);
  return /^(\d+(\.\d+)?|\.\d+)$/.test(text.trim()) && value >= min && value <= max ? value : undefined;
}

export function bytesFrom(text: string, min: number): number | undefined {
  const bytes = parseBytes(text.trim());
  return bytes.ok && bytes.value >= min && Number.isSafeInteger(bytes.value) ? bytes.value : undefined;
}

export const replicas = valueType('count', 'an integer from 1 to 1000', (text) =>
  text.includes('.') ? undefined : decimalIn(text, 1, 1000),
);

export const standbys = valueType('count', 'an integer from 0 to 4', (text) =>
  text.includes('.') ? undefined : decimalIn(text, 0, 4),
);

export const volumeSize = valueType('bytes', 'a size of at least 64m', (text) => bytesFrom(text, 2 ** 26));

/** Higher codes come from the shell and from signals. */
export const exitCode = valueType('count', 'an integer from 1 to 125', (text) =>
  text.includes('.') ? undefined : decimalIn(text, 1, 125),
);

/** An absolute amount, `N%` of the reservation or else of the limit, or `N%limit`. */
export type Usage = number | { readonly percent: number; readonly isOfLimit: boolean };

function usage(absolute: string, read: (text: string) => number | undefined): ValueType<Usage> {
  return valueType('usage', `a percentage such as 70% or 70%limit, or ${absolute}`, (text) => {
    const [, digits = '', ofLimit] = /^(\d+)%(limit)?$/.exec(text.trim()) ?? [];
    const percent = decimalIn(digits, 1, PERCENT_MAX);
    return percent === undefined ? read(text) : { percent, isOfLimit: ofLimit !== undefined };
  });
}

export const cpuUsage = usage('a number of CPUs from 0.01 to 1024', (text) => decimalIn(text, 0.01, 1024));
export const memoryUsage = usage('a size of at least 1m', (text) => bytesFrom(text, 2 ** 20));
export const requestRate = valueType('usage', 'a number from 0.01 to 1000000', (text) =>
  decimalIn(text, 0.01, 1e6),
);

export const requestCount = valueType('count', 'an integer from 1 to 1000000', (text) =>
  text.includes('.') ? undefined : decimalIn(text, 1, 1e6),
);

export const percentage = valueType('usage', 'a percentage from 0% to 100%', (text) =>
  decimalIn(text.trim().replace(/%$/, ''), 0, 100),
);

export const ratio = valueType('usage', 'a factor from 1.1 to 100', (text) => decimalIn(text, 1.1, 100));

const STEPS_MAX = 20;

export const trafficSteps = valueType('list', 'rising percentages from 1 to 99, such as 10,50', (text) => {
  const steps = (text.match(/[^\s,]+/g) ?? []).map((step) => Number(/^(\d{1,2})%?$/.exec(step)?.[1]));
  const isRising = steps.every((step, index) => step > (steps[index - 1] ?? 0));
  return isRising && steps.length > 0 && steps.length <= STEPS_MAX ? steps : undefined;
});

export const hostName = valueType('text', 'a host name such as next.example.com', (text) =>
  /^[^\s/,*]{1,253}$/.test(text.trim()) ? text.trim().toLowerCase() : undefined,
);

/** The parsed value is in milliseconds. */
export function duration(min: string, max: string): ValueType<number> {
  const [minMs, maxMs] = [unwrap(parseDurationMs(min)), unwrap(parseDurationMs(max))];
  return valueType('duration', `a duration from ${min} to ${max}`, (text) => {
    const ms = parseDurationMs(text.trim());
    return ms.ok && ms.value >= minMs && ms.value <= maxMs ? Math.round(ms.value) : undefined;
  });
}

export function orOff<T>(type: ValueType<T>): ValueType<T | undefined> {
  const expected = `${type.expected}, or "off"`;
  const parse = (text: string): Result<T | undefined> => {
    const value = text === 'off' ? ok(undefined) : type.parse(text);
    return value.ok ? value : notValid(text, expected);
  };
  return { ...type, expected, words: ['off'], parse };
}

export function isTimeZone(name: string): boolean {
  try {
    new Intl.DateTimeFormat('en', { timeZone: name });
    return true;
  } catch {
    return false;
  }
}

export const timeZone = valueType('text', 'a time zone such as Europe/Paris or UTC', (text) =>
  /^[A-Za-z]/.test(text) && isTimeZone(text) ? text : undefined,
);

export const vaultReference = valueType('text', 'a path and a key such as secret/shop#password', (text) => {
  const [, path, key = ''] = /^([^#\p{Cc}]{3,512})#([^\p{Cc}]{1,256})$/u.exec(text.trim()) ?? [];
  const segments = path?.split('/') ?? [];
  return path === undefined || segments.length < 2 || segments.some((segment) => /^\.{0,2}$/.test(segment))
    ? undefined
    : { path, key };
});

/** Values that are separated by commas or white space. */
export function listOf<T>(
  expected: string,
  parseItem: (text: string) => Result<T>,
  max = LIST_MAX,
): ValueType<T[]> {
  const parse = (text: string): Result<T[]> => {
    const items = text.split(/[\s,]+/).filter((item) => item !== '');
    if (items.length === 0 || items.length > max) {
      return invalid(`list between 1 and ${String(max)} values, or remove the label`);
    }
    const results = items.map((item) => parseItem(item));
    return results.find((result) => !result.ok) ?? ok(results.map(unwrap));
  };
  return { kind: 'list', expected, parse };
}

/** Values that are separated only by commas. The list may be empty. */
export function commaList(expected: string, item = /^/): ValueType<string[]> {
  return valueType('list', expected, (text) => {
    const items = text.split(',').map((each) => each.trim());
    return items.every((each) => each === '' || item.test(each)) ? items : undefined;
  });
}

/** An invalid path is kept, so that it does not disable the others. */
export const hostPaths: ValueType<string[]> = {
  ...valueType('list', 'absolute host paths', parseDataDirectories),
  join: formatDataDirectories,
};

/** Names that are separated by commas or white space. The list may be empty. */
export const names = valueType('list', 'names', (text): string[] => text.match(/[^\s,]+/g) ?? []);

const isArguments = (value: unknown): value is string[] =>
  Array.isArray(value) && value.length <= ARGUMENTS_MAX && value.every((each) => typeof each === 'string');

/** An empty value is no command. The error does not quote the value, which can contain a password. */
export const command: ValueType<string[] | undefined> = {
  kind: 'command',
  expected: 'a shell command, or a JSON array of arguments',
  parse: (written) => {
    const text = written.trim();
    const json = tryParseJson(text);
    if (isArguments(json) && (json[0] ?? '') !== '') {
      return ok(json);
    }
    // A shell command can start with the test command, as in `[ -f x ] && dump`.
    if (text.startsWith('[') && (!/^\[\[?\s/.test(text) || /^\[\s*(?:\]|"[^"]*"\s*,)/.test(text))) {
      return invalid('must be a shell command or a JSON array of strings, such as ["redis-cli", "save"]');
    }
    return ok(text === '' ? undefined : ['/bin/sh', '-c', text]);
  },
};
