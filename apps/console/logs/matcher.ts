import type { TimeRange } from './histogram.ts';
import type { LogLine } from './ring.ts';
import { millisecondsOf } from './time.ts';

export interface LogFilter {
  readonly pattern: string;
  readonly isRegex: boolean;
  readonly isCaseSensitive: boolean;
  /** Lines without a level count as `I`. */
  readonly hiddenLevels: readonly string[];
  /** Task indexes. */
  readonly hiddenTasks: readonly number[];
  /** The selected time range, if any. */
  readonly cut: TimeRange | undefined;
}

export const NO_FILTER: LogFilter = {
  pattern: '',
  isRegex: false,
  isCaseSensitive: false,
  hiddenLevels: [],
  hiddenTasks: [],
  cut: undefined,
};

export interface Matcher {
  /** Returns whether a line passes the filter, ignoring the time range. */
  readonly matches: (line: LogLine) => boolean;
  readonly isInRange: (line: LogLine) => boolean;
  /** Returns the start and end offsets of each match as a flat list, in the text without escape sequences. */
  readonly marksIn: (text: string) => readonly number[];
}

/** The maximum number of highlighted matches per line. */
const MARKS_MAX = 50;

const ESCAPE = String.fromCharCode(27);
const ESCAPES = new RegExp(`${ESCAPE}\\[[0-9;]*m`, 'g');

function escapeRegex(text: string): string {
  return text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
}

/** Whether the pattern uses regular expression syntax. Only such a pattern can block the worker. */
export function usesRegex({ isRegex, pattern }: LogFilter): boolean {
  return isRegex && escapeRegex(pattern) !== pattern;
}

function marksOf(globalRegex: RegExp, text: string): readonly number[] {
  const marks: number[] = [];
  for (const match of text.matchAll(globalRegex)) {
    if (match[0] !== '') {
      marks.push(match.index, match.index + match[0].length);
    }
    if (marks.length >= 2 * MARKS_MAX) {
      break;
    }
  }
  return marks;
}

/** Compiles a filter. For an invalid regular expression, returns the engine's error message. */
export function createMatcher(filter: LogFilter): Matcher | { readonly error: string } {
  const hiddenLevels = new Set(filter.hiddenLevels);
  const hiddenTasks = new Set(filter.hiddenTasks);
  let regex: RegExp | undefined;
  if (filter.pattern !== '') {
    try {
      regex = new RegExp(
        filter.isRegex ? filter.pattern : escapeRegex(filter.pattern),
        filter.isCaseSensitive ? '' : 'i',
      );
    } catch (error: unknown) {
      return { error: error instanceof Error ? error.message : String(error) };
    }
  }
  const { cut } = filter;
  const globalRegex = regex === undefined ? undefined : new RegExp(regex, `${regex.flags}g`);
  return {
    isInRange: ({ tsNs }) => {
      const ms = cut === undefined ? 0 : millisecondsOf(tsNs);
      return cut === undefined || (ms >= cut.fromMs && ms < cut.toMs);
    },
    marksIn: (text) => (globalRegex === undefined ? [] : marksOf(globalRegex, text.replace(ESCAPES, ''))),
    matches: (line) => {
      if (hiddenTasks.has(line.task) || hiddenLevels.has(line.level ?? 'I')) {
        return false;
      }
      if (regex === undefined) {
        return true;
      }
      const text = line.text.includes(ESCAPE) ? line.text.replace(ESCAPES, '') : line.text;
      return regex.test(text);
    },
  };
}
