import { SwarmError, isRecord } from '@skep/kernel';

/** The filters of a list request, as values by key. */
export type Filters = ReadonlyMap<string, readonly string[]>;

const EMPTY: Filters = new Map();

/**
 * Parses the `filters` parameter in both shapes that clients send: `{"label":{"a=b":true}}` (docker CLI) and
 * `{"label":["a=b"]}` (docker-py, Ansible, API before 1.22).
 * @throws SwarmError `invalid_argument` when it is neither.
 */
export function parseFilters(text: string | undefined): Filters {
  if (text === undefined || text === '') {
    return EMPTY;
  }
  const filters = new Map<string, readonly string[]>();
  for (const [key, value] of Object.entries(parseObject(text))) {
    filters.set(key, valuesOf(key, value));
  }
  return filters;
}

function parseObject(text: string): object {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (error) {
    throw new SwarmError('invalid_argument', `invalid filter: filters is not valid JSON`, { cause: error });
  }
  if (typeof json !== 'object' || json === null || Array.isArray(json)) {
    throw new SwarmError('invalid_argument', 'invalid filter: filters must be a JSON object');
  }
  return json;
}

function valuesOf(key: string, value: unknown): readonly string[] {
  if (Array.isArray(value) && value.every((item) => typeof item === 'string')) {
    return value;
  }
  if (isRecord(value)) {
    return Object.entries(value)
      .filter(([, isEnabled]) => isEnabled !== false)
      .map(([item]) => item);
  }
  throw new SwarmError(
    'invalid_argument',
    `invalid filter '${key}': its value must be a list of strings or an object of booleans`,
  );
}

/** @throws SwarmError `invalid_argument` when a key is not among `accepted`. */
export function checkFilters(filters: Filters, accepted: readonly string[]): void {
  for (const key of filters.keys()) {
    if (!accepted.includes(key)) {
      throw new SwarmError('invalid_argument', `invalid filter '${key}'`);
    }
  }
}

/** Whether the filter is absent, or one of its values is `value`. */
export function matchesExactly(filters: Filters, key: string, value: string): boolean {
  const accepted = filters.get(key);
  return accepted === undefined || accepted.length === 0 || accepted.includes(value);
}

/** Whether the filter is absent, or `value` starts with one of its values. */
export function matchesPrefix(filters: Filters, key: string, value: string): boolean {
  const prefixes = filters.get(key);
  return (
    prefixes === undefined || prefixes.length === 0 || prefixes.some((prefix) => value.startsWith(prefix))
  );
}

/**
 * Whether the filter is absent, or one of its values matches one of `values`. As in Docker's name filters, the values
 * are regular expressions. An invalid expression is matched as a substring.
 */
export function matchesPattern(filters: Filters, key: string, values: readonly string[]): boolean {
  const patterns = filters.get(key);
  if (patterns === undefined || patterns.length === 0) {
    return true;
  }
  return patterns.some((pattern) => values.some((value) => isFound(pattern, value)));
}

/** Maximum length of a regular expression, which also bounds the cost of backtracking. */
const PATTERN_LENGTH_MAX = 256;

function isFound(pattern: string, value: string): boolean {
  if (value.includes(pattern)) {
    return true;
  }
  if (pattern.length > PATTERN_LENGTH_MAX || /[*+}]\)*[*+{]/.test(pattern)) {
    return false;
  }
  try {
    return new RegExp(pattern).test(value);
  } catch {
    return false;
  }
}

/** Whether all `label` filters (`key` or `key=value`) match. As in Docker, they are combined with AND. */
export function matchesLabels(
  filters: Filters,
  labels: Readonly<Record<string, string>> | undefined,
  key = 'label',
): boolean {
  return (filters.get(key) ?? []).every((selector) => hasLabel(labels ?? {}, selector));
}

/** Whether no `label!` filter matches. Used by prune requests. */
export function lacksLabels(filters: Filters, labels: Readonly<Record<string, string>> | undefined): boolean {
  return !(filters.get('label!') ?? []).some((selector) => hasLabel(labels ?? {}, selector));
}

function hasLabel(labels: Readonly<Record<string, string>>, selector: string): boolean {
  const split = selector.indexOf('=');
  if (split < 0) {
    return Object.hasOwn(labels, selector);
  }
  return labels[selector.slice(0, split)] === selector.slice(split + 1);
}

/** Parses a boolean filter such as `dangling=true`. Returns undefined if it is absent. */
export function booleanFilter(filters: Filters, key: string): boolean | undefined {
  const values = filters.get(key);
  if (values === undefined || values.length === 0) {
    return undefined;
  }
  const isTrue = values.some((value) => value === '1' || value.toLowerCase() === 'true');
  const isFalse = values.some((value) => value === '0' || value.toLowerCase() === 'false');
  if (isTrue === isFalse) {
    throw new SwarmError('invalid_argument', `invalid filter '${key}=${values.join(',')}'`);
  }
  return isTrue;
}
