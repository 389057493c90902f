import type { LogsGap, LogsSelect, LogsTask } from '@skep/contract';
import type { LogFilter, LogHistogram } from '@skep/model/log-search';

import type { TimeRange } from './histogram.ts';
import type { LogLine } from './ring.ts';

/** What the nodes search for. */
export interface LogQuery {
  readonly filter: LogFilter | undefined;
  /** The labels of hidden tasks. */
  readonly omit: readonly string[];
  readonly isRunningOnly: boolean;
  /** Starts this long before the current time. */
  readonly lastMs: number | undefined;
  /** A closed range, which is not followed. */
  readonly range: TimeRange | undefined;
  /** The key of a line. Loads the lines around it instead of the newest ones. */
  readonly line: string | undefined;
}

/** Messages from the page to the log worker. */
export type ToWorker =
  | { readonly t: 'open'; readonly url: string; readonly select: LogsSelect; readonly query: LogQuery }
  /** Changes the selection and keeps the lines. */
  | { readonly t: 'select'; readonly select: LogsSelect }
  /** Loads the next page, repeats the search, or replaces the connections. */
  | { readonly t: 'older' | 'reload' | 'reconnect' }
  | { readonly t: 'window'; readonly from: number; readonly to: number }
  | { readonly t: 'export'; readonly names: readonly string[] };

/** Why a log does not start with its first line. */
export interface Cutoff {
  /** The log is complete from this time. */
  readonly atMs: number;
  /** `page`: older lines can be loaded. `buffer`: they do not fit. */
  readonly reason: 'page' | 'buffer';
}

export interface LogsState {
  readonly tasks: readonly LogsTask[];
  /** The number of loaded lines. `lines` are the rendered ones, which start at the index `from`. */
  readonly shown: number;
  readonly from: number;
  readonly lines: readonly LogLine[];
  /** The index of the linked line, or of the first line before older ones were loaded. -1 without either. */
  readonly boundary: number;
  readonly cutoff: Cutoff | undefined;
  readonly histogram: LogHistogram | undefined;
  /** The histogram lacks the lines before this time. */
  readonly countedFromMs: number | undefined;
  /** `searching`: more lines can arrive. `counting`: only the histogram still grows. */
  readonly search: 'searching' | 'counting' | 'done';
  readonly socket: 'connecting' | 'open' | 'lost' | 'ended';
  readonly gaps: readonly LogsGap[];
  /** The message of a request that failed. */
  readonly error: string | undefined;
}

export const INITIAL_STATE: LogsState = {
  tasks: [],
  shown: 0,
  from: 0,
  lines: [],
  boundary: -1,
  cutoff: undefined,
  histogram: undefined,
  countedFromMs: undefined,
  search: 'searching',
  socket: 'connecting',
  gaps: [],
  error: undefined,
};

/** Messages from the log worker to the page. */
export type FromWorker =
  | { readonly t: 'state'; readonly state: Partial<LogsState> }
  | { readonly t: 'text'; readonly text: string };
