import type { LogsNotice, LogsSelect, LogsTask } from '@skep/contract';

import type { Histogram } from './histogram.ts';
import type { LogFilter } from './matcher.ts';
import type { LogLine } from './ring.ts';
import type { Counts, Cutoff } from './view.ts';

/** The lines to read from each task: a tail followed by new lines, or a time range. */
export interface LogRange {
  /** The maximum number of lines per task. */
  readonly tail: number;
  /** Starts this long before the current time. */
  readonly lastMs?: number;
  readonly sinceMs?: number;
  /** The end of the range. If set, the stream does not follow. */
  readonly untilMs?: number;
  /** Where the log started before the user loaded older lines. */
  readonly boundaryMs?: number;
}

/** Messages from the page to the log worker. */
export type ToWorker =
  | { readonly t: 'open'; readonly url: string; readonly select: LogsSelect; readonly range: LogRange }
  /** Updates the selection of the open stream. */
  | { readonly t: 'select'; readonly select: LogsSelect }
  | { readonly t: 'filter'; readonly id: number; readonly filter: LogFilter }
  | { readonly t: 'window'; readonly from: number; readonly to: number }
  | { readonly t: 'export'; readonly names: readonly string[] }
  | { readonly t: 'close' };

export interface StreamError {
  readonly code: string;
  readonly message: string;
}

export interface SourceStatus {
  readonly task: number;
  readonly state: 'ended' | 'unreachable' | 'rate-limited';
  readonly dropped: number;
  readonly message: string | undefined;
  /** Set if the status is not about one task. */
  readonly notice?: LogsNotice | undefined;
}

/** Messages from the log worker to the page. */
export type FromWorker =
  | {
      readonly t: 'view';
      readonly total: number;
      readonly shown: number;
      readonly counts: Counts;
      readonly cutoff: Cutoff | undefined;
      /** The index of the first line at or after `boundaryMs`, or 0 without it. */
      readonly boundary: number;
      readonly from: number;
      readonly lines: readonly LogLine[];
    }
  | { readonly t: 'histogram'; readonly histogram: Histogram | undefined }
  | { readonly t: 'filtered'; readonly id: number; readonly error: string | undefined }
  | { readonly t: 'tasks'; readonly tasks: readonly LogsTask[] }
  | { readonly t: 'socket'; readonly state: 'connecting' | 'open' | 'lost' | 'ended' }
  | {
      readonly t: 'troubles';
      readonly refused: StreamError | undefined;
      readonly notes: readonly SourceStatus[];
    }
  | { readonly t: 'text'; readonly text: string };
