import type { LogsTask } from '@skep/contract';

import { LEVELS, type TimeRange } from './histogram.ts';
import type { LogFilter } from './matcher.ts';

/** The log viewer's filter settings. They refer to tasks by name, so that they outlive a connection. */
export interface LogSettings {
  readonly pattern: string;
  readonly isRegex: boolean;
  readonly isCaseSensitive: boolean;
  readonly hiddenLevels: readonly string[];
  readonly hiddenNames: readonly string[];
  readonly cut: TimeRange | undefined;
}

export const DEFAULT_LOG_SETTINGS: LogSettings = {
  pattern: '',
  isRegex: true,
  isCaseSensitive: false,
  hiddenLevels: [],
  hiddenNames: [],
  cut: undefined,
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

/** Converts settings to a filter, which refers to tasks by index. */
export function toLogFilter(
  { hiddenNames, ...settings }: LogSettings,
  names: readonly string[],
  ended: ReadonlySet<number> = new Set(),
): LogFilter {
  const hiddenTasks = names.flatMap((name, at) => (hiddenNames.includes(name) || ended.has(at) ? [at] : []));
  return { ...settings, hiddenTasks };
}

/** The settings as URL parameters. Default values are empty. */
export type LogQuery = Readonly<Record<'q' | 'plain' | 'case' | 'hide' | 'mute' | 'from' | 'to', string>>;

export function toLogQuery(settings: LogSettings): LogQuery {
  const { cut } = settings;
  return {
    q: settings.pattern,
    plain: settings.isRegex ? '' : '1',
    case: settings.isCaseSensitive ? '1' : '',
    hide: settings.hiddenLevels.join(','),
    mute: settings.hiddenNames.join(','),
    from: cut === undefined ? '' : new Date(cut.fromMs).toISOString(),
    to: cut === undefined ? '' : new Date(cut.toMs).toISOString(),
  };
}

export function parseList(text: string | null): readonly string[] {
  return (text ?? '').split(',').filter((each) => each !== '');
}

/** Parses settings from URL parameters, ignoring invalid values. */
export function parseLogSettings(query: URLSearchParams): LogSettings {
  const fromMs = Date.parse(query.get('from') ?? '');
  const toMs = Date.parse(query.get('to') ?? '');
  return {
    pattern: query.get('q') ?? '',
    isRegex: query.get('plain') !== '1',
    isCaseSensitive: query.get('case') === '1',
    hiddenLevels: parseList(query.get('hide')).filter((each) => LEVELS.some((level) => level === each)),
    hiddenNames: parseList(query.get('mute')),
    cut: fromMs < toMs ? { fromMs, toMs } : undefined,
  };
}
