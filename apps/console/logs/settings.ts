import type { LogsTask } from '@skep/contract';
import { LOG_LEVELS } from '@skep/model/log-search';

import type { TimeRange } from './histogram.ts';
import { timeOfKey } from './line-key.ts';
import type { LogQuery } from './messages.ts';

const HOUR_MS = 3_600_000;

/** Relative time ranges, which are followed. `live` has no start. */
export const SPANS = {
  live: undefined,
  '15m': HOUR_MS / 4,
  '1h': HOUR_MS,
  '6h': 6 * HOUR_MS,
  '24h': 24 * HOUR_MS,
  '7d': 7 * 24 * HOUR_MS,
} as const;
export type Span = keyof typeof SPANS;

export function isSpan(text: string): text is Span {
  return Object.hasOwn(SPANS, text);
}

/** The log viewer's filter settings. They refer to tasks by name, so that they outlive a connection. */
export interface LogSettings {
  readonly pattern: string;
  readonly isRegex: boolean;
  readonly isCaseSensitive: boolean;
  readonly hiddenLevels: readonly string[];
  readonly hiddenNames: readonly string[];
  readonly span: Span;
  /** Replaces the span. */
  readonly range: TimeRange | undefined;
  /** The key of a line. Its context replaces the filter and the time range. */
  readonly line: string | undefined;
}

export const DEFAULT_LOG_SETTINGS: LogSettings = {
  pattern: '',
  isRegex: true,
  isCaseSensitive: false,
  hiddenLevels: [],
  hiddenNames: [],
  span: 'live',
  range: undefined,
  line: undefined,
};

function withoutStack(service: string): string {
  return service.slice(service.indexOf('_') + 1);
}

/**
 * Returns each task's label: `web.3`, or `web@node` for a global service. The stack prefix appears only where needed to
 * disambiguate. Tasks of one slot share a label.
 */
export function taskLabels(tasks: readonly LogsTask[]): readonly string[] {
  const owners = Map.groupBy(new Set(tasks.map(([, , service]) => service)), withoutStack);
  return tasks.map(([, , service, slot, node]) => {
    const base = withoutStack(service);
    const name = (owners.get(base)?.length ?? 0) > 1 ? service : base;
    return slot > 0 ? `${name}.${String(slot)}` : `${name}@${node}`;
  });
}

/** Returns the distinct labels in natural order. The position selects the colour, so arrival order must not affect it. */
export function sortedLabels(labels: readonly string[]): readonly string[] {
  return [...new Set(labels)].toSorted(new Intl.Collator('en', { numeric: true }).compare);
}

const NAME_WIDTH_MIN = 13;
const NAME_WIDTH_MAX = 32;

/**
 * Returns the width of the name column in characters. It fits the longest name, because names such as `proxy@manager-1`
 * differ at the end.
 */
export function nameColumnWidth(names: readonly string[]): number {
  return Math.min(
    NAME_WIDTH_MAX,
    names.reduce((longest, { length }) => Math.max(longest, length), NAME_WIDTH_MIN),
  );
}

export function toLogQuery(chosen: LogSettings, isRunningOnly: boolean): LogQuery {
  const { line } = chosen;
  const { pattern, isRegex, isCaseSensitive, hiddenLevels, hiddenNames, span, range } =
    line === undefined ? chosen : DEFAULT_LOG_SETTINGS;
  const text = pattern === '' ? undefined : { pattern, isRegex, isCaseSensitive };
  const levels = LOG_LEVELS.filter((level) => !hiddenLevels.includes(level));
  return {
    filter: hiddenLevels.length === 0 ? text : { ...text, levels },
    omit: hiddenNames,
    isRunningOnly: isRunningOnly && line === undefined,
    lastMs: range === undefined ? SPANS[span] : undefined,
    range,
    line,
  };
}

/** Returns the settings as URL parameters. Default values are empty. */
export function toUrlQuery(settings: LogSettings): Readonly<Record<string, string>> {
  const { range } = settings;
  return {
    q: settings.pattern,
    plain: settings.isRegex ? '' : '1',
    case: settings.isCaseSensitive ? '1' : '',
    hide: settings.hiddenLevels.join(','),
    mute: settings.hiddenNames.join(','),
    last: settings.span === 'live' ? '' : settings.span,
    from: range === undefined ? '' : new Date(range.fromMs).toISOString(),
    to: range === undefined ? '' : new Date(range.toMs).toISOString(),
    line: settings.line ?? '',
  };
}

/** Returns a function that links to a line on a page, without the page's current filter. */
export function lineHref(pageHref: string): (key: string) => string {
  const [path = '', search] = pageHref.split('?');
  const query = new URLSearchParams(search);
  Object.keys(toUrlQuery(DEFAULT_LOG_SETTINGS)).forEach((name) => query.delete(name));
  query.set('line', '');
  const prefix = `${path}?${query.toString()}`;
  return (key) => prefix + key;
}

export function parseList(text: string | null): readonly string[] {
  return (text ?? '').split(',').filter((each) => each !== '');
}

/** Parses settings from URL parameters, ignoring invalid values. */
export function parseLogSettings(query: URLSearchParams): LogSettings {
  const fromMs = Date.parse(query.get('from') ?? '');
  const toMs = Date.parse(query.get('to') ?? '');
  const [last, line] = [query.get('last') ?? '', query.get('line') ?? ''];
  return {
    pattern: query.get('q') ?? '',
    isRegex: query.get('plain') !== '1',
    isCaseSensitive: query.get('case') === '1',
    hiddenLevels: parseList(query.get('hide')).filter((each) => LOG_LEVELS.some((level) => level === each)),
    hiddenNames: parseList(query.get('mute')),
    span: isSpan(last) ? last : 'live',
    range: fromMs >= 0 && fromMs < toMs ? { fromMs, toMs } : undefined,
    line: timeOfKey(line) === undefined ? undefined : line,
  };
}
