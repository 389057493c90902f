import type { LogsTask } from '@skep/contract';

import { LEVELS, type Cut } from './histogram.ts';
import type { LogFilter } from './matcher.ts';

/** How somebody reads logs, in terms that outlive the connection: tasks by name, times as times. */
export interface LogChoice {
  readonly pattern: string;
  readonly isRegex: boolean;
  readonly isCaseSensitive: boolean;
  readonly hiddenLevels: readonly string[];
  readonly hiddenNames: readonly string[];
  readonly cut: Cut | undefined;
}

export const FIRST_CHOICE: LogChoice = {
  pattern: '',
  isRegex: true,
  isCaseSensitive: false,
  hiddenLevels: [],
  hiddenNames: [],
  cut: undefined,
};

function baseOf(service: string): string {
  return service.slice(service.indexOf('_') + 1);
}

/**
 * `web.3`, or the node's name for a task of a global service. The stack is said where two services would have one name.
 * Attempts of one place share its name.
 */
export function namesOf(tasks: readonly LogsTask[]): readonly string[] {
  const owners = Map.groupBy(new Set(tasks.map(([, , service]) => service)), baseOf);
  return tasks.map(([, , service, slot, node]) => {
    const base = baseOf(service);
    const name = (owners.get(base)?.length ?? 0) > 1 ? service : base;
    return slot > 0 ? `${name}.${String(slot)}` : `${name}@${node}`;
  });
}

const ROOM_MIN = 13;
const ROOM_MAX = 32;

/** Letters that the column of names has room for: what tells `proxy@manager-1` from `proxy@manager-2` comes last. */
export function roomOf(names: readonly string[]): number {
  return Math.min(
    ROOM_MAX,
    names.reduce((most, { length }) => Math.max(most, length), ROOM_MIN),
  );
}

/** The filter of the lines that are here, whose tasks are numbers. */
export function filterOf(
  { hiddenNames, ...choice }: LogChoice,
  names: readonly string[],
  ended: ReadonlySet<number> = new Set(),
): LogFilter {
  const hiddenTasks = names.flatMap((name, at) => (hiddenNames.includes(name) || ended.has(at) ? [at] : []));
  return { ...choice, hiddenTasks };
}

/** The part of an address that tells a choice; what is as at the beginning is left out. */
export type LogQuery = Readonly<Record<'q' | 'plain' | 'case' | 'hide' | 'mute' | 'from' | 'to', string>>;

export function queryOf(choice: LogChoice): LogQuery {
  const { cut } = choice;
  return {
    q: choice.pattern,
    plain: choice.isRegex ? '' : '1',
    case: choice.isCaseSensitive ? '1' : '',
    hide: choice.hiddenLevels.join(','),
    mute: choice.hiddenNames.join(','),
    from: cut === undefined ? '' : new Date(cut.fromMs).toISOString(),
    to: cut === undefined ? '' : new Date(cut.toMs).toISOString(),
  };
}

export function listOf(text: string | null): readonly string[] {
  return (text ?? '').split(',').filter((each) => each !== '');
}

/** Reads it back. An address is typed by people too: what makes no sense is as if it were not there. */
export function choiceOf(query: URLSearchParams): LogChoice {
  const fromMs = Date.parse(query.get('from') ?? '');
  const toMs = Date.parse(query.get('to') ?? '');
  return {
    pattern: query.get('q') ?? '',
    isRegex: query.get('plain') !== '1',
    isCaseSensitive: query.get('case') === '1',
    hiddenLevels: listOf(query.get('hide')).filter((each) => LEVELS.some((level) => level === each)),
    hiddenNames: listOf(query.get('mute')),
    cut: fromMs < toMs ? { fromMs, toMs } : undefined,
  };
}
