import { LogReader, type LogLine, type LogsClientFrame, type LogsServerFrame } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';
import { LOG_LEVELS, compareNs, millisecondsOf, type LogFilter } from '@skep/model/log-search';
import { LOG_PAGE_LINES_MAX } from '@skep/model/log-search-schemas';

import type { Connection } from '../../connection/connection.ts';
import { note } from '../../terminal/output.ts';
import { sanitizeLine } from '../../terminal/sanitize.ts';
import { printLine, readLogSocket, streamLogs, type LineOptions } from './log-socket.ts';

/** Matches arrive newest first and are printed oldest first, so they are held in memory up to these limits. */
const LINES_MAX = 100_000;
const CHARS_MAX = 128 * 1024 * 1024;

/** The values of `--level`, in the order of `LOG_LEVELS`. */
const LEVEL_NAMES = ['error', 'warn', 'info', 'debug'];

export interface FilterOptions {
  readonly grep?: string;
  readonly regex?: string;
  readonly caseSensitive?: boolean;
  readonly level?: string;
}

type Start = Extract<LogsClientFrame, { t: 'start' }>;
type Page = Extract<LogsServerFrame, { t: 'page' }>;

/** Returns undefined if no option filters. @throws SwarmError `invalid_argument`. */
export function filterOf({ grep, regex, caseSensitive, level }: FilterOptions): LogFilter | undefined {
  const pattern = grep ?? regex;
  if (grep !== undefined && regex !== undefined) {
    throw new SwarmError('invalid_argument', 'use either --grep or --regex');
  }
  if (caseSensitive === true && pattern === undefined) {
    throw new SwarmError('invalid_argument', '--case-sensitive requires --grep or --regex');
  }
  const levels = level === undefined ? undefined : LOG_LEVELS.slice(0, LEVEL_NAMES.indexOf(level) + 1);
  return (pattern ?? '') === '' && levels === undefined
    ? undefined
    : defined<LogFilter>({ pattern, isRegex: regex !== undefined, isCaseSensitive: caseSensitive, levels });
}

/** Prints the newest matches in time order, and then follows if requested. @throws SwarmError if the result is partial. */
export async function searchLogs(connection: Connection, start: Start, options: LineOptions): Promise<void> {
  if (start.tail === 0) {
    await streamLogs(connection, start, options);
    return;
  }
  const result = await findMatches(connection, start);
  if (result === undefined) {
    return;
  }
  const { lines, warnings, followFromMs, fromNs } = result;
  const newestNs = new Map<string, string>();
  for (const line of lines.toReversed()) {
    newestNs.set(line.taskId, line.tsNs);
  }
  for (const line of lines.slice(0, start.tail).reverse()) {
    printLine(line, options);
  }
  for (const warning of warnings) {
    note(`warning: ${sanitizeLine(warning)}`);
  }
  if (start.follow) {
    const { tail: _tail, sinceMs = 0, ...rest } = start;
    const isNew = ({ taskId, tsNs }: LogLine): boolean =>
      compareNs(tsNs, fromNs) >= 0 && compareNs(tsNs, newestNs.get(taskId) ?? '0') > 0;
    await streamLogs(connection, { ...rest, sinceMs: Math.max(sinceMs, followFromMs) }, options, isNew);
  } else if (warnings.length > 0) {
    throw new SwarmError('unavailable', 'the result is partial, because some logs were not searched');
  }
}

interface Matches {
  /** Newest first. */
  readonly lines: readonly LogLine[];
  /** Older matches were not requested. */
  readonly fromNs: string;
  readonly followFromMs: number;
  readonly warnings: readonly string[];
}

/** Reads pages until it has `tail` matches or reaches a limit. Returns undefined if the user interrupted it. */
async function findMatches(connection: Connection, start: Start): Promise<Matches | undefined> {
  const { select, filter, sinceMs, untilMs, tail = Infinity } = start;
  const lines: LogLine[] = [];
  const warnings = new Set<string>();
  let first: Page | undefined;
  for (let beforeNs: string | undefined, chars = 0; ;) {
    const limit = Math.min(LOG_PAGE_LINES_MAX, tail - lines.length);
    const request = defined<LogsClientFrame>({
      t: 'search',
      select,
      filter,
      sinceMs,
      untilMs,
      beforeNs,
      limit,
    });
    const page = await readPage(connection, request, (line) => {
      lines.push(line);
      chars += line.text.length;
    });
    if (page === undefined) {
      return undefined;
    }
    first ??= page;
    page.gaps.forEach(({ message }) => warnings.add(message));
    beforeNs = page.nextNs;
    const isTooMany = lines.length >= LINES_MAX || chars >= CHARS_MAX;
    const isDone = beforeNs === undefined || lines.length >= tail;
    if (isDone || isTooMany || page.gaps.some(({ code }) => code === 'timeLimit')) {
      const until = new Date(millisecondsOf(beforeNs ?? '0') + 1).toISOString();
      const reason = isTooMany ? `showing only the newest ${String(lines.length)} matches; ` : '';
      const remedy = isDone
        ? []
        : [`${reason}to search older lines, repeat the command with --until ${until}`];
      return {
        lines,
        fromNs: beforeNs ?? '0',
        followFromMs: first.followFromMs,
        warnings: [...warnings, ...remedy],
      };
    }
  }
}

async function readPage(
  connection: Connection,
  request: LogsClientFrame,
  onLine: (line: LogLine) => void,
): Promise<Page | undefined> {
  const reader = new LogReader();
  const pages: Page[] = [];
  const isInterrupted = await readLogSocket(connection, request, (frame) => {
    reader.read(frame).forEach((line) => onLine(line));
    if (frame.t === 'page') {
      pages.push(frame);
    }
  });
  if (!isInterrupted && pages.length === 0) {
    throw new SwarmError(
      'unavailable',
      'the connection to the manager was lost during the search; try again',
    );
  }
  return isInterrupted ? undefined : pages[0];
}
