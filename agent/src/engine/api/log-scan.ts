import type { LogFilter, LogHistogram, LogLevel } from '@skep/model/log-search';

export interface ScanQuery {
  readonly filter: LogFilter;
  /** The range is from `sinceNs` to before `beforeNs`. */
  readonly sinceNs?: string | undefined;
  readonly beforeNs?: string | undefined;
}

export interface ScanOptions {
  /** How many of the newest matches to return. With 0, the scan only counts. */
  readonly limit: number;
  readonly signal?: AbortSignal | undefined;
}

export interface MatchedLine {
  readonly tsNs: string;
  readonly stream: 'stdout' | 'stderr';
  readonly level: LogLevel | null;
  readonly text: string;
  /** See `LogMatcher.marksIn`. */
  readonly marks: number[];
}

export interface ScanResult {
  /** Newest first. One more than the limit, if there are more. */
  readonly lines: readonly MatchedLine[];
  /** Counts all matches of this step. */
  readonly histogram: LogHistogram | undefined;
}

/** Searches one log from its end to its start, in short steps. Rotation and removal do not affect it. */
export interface LogScan {
  /** The log has been searched from this time on. `0` means that the scan is complete. */
  readonly fromNs: string;
  /** @throws SwarmError `deadline_exceeded` if the step does not finish, as with a catastrophic regular expression. */
  next(options: ScanOptions): Promise<ScanResult>;
  close(): Promise<void>;
}

/** The log of a container, or the files that `moveLogs` has moved into a directory. */
export type LogLocation = { readonly container: string } | { readonly directory: string };

/** For each text, the offsets of its matches, or null if it does not match. */
export type TextMatches = readonly (number[] | null)[];

/** Searches logs without blocking the event loop. */
export interface LogSearchApi {
  /** Starts a search. The caller must close the scan. */
  scan(log: LogLocation, query: ScanQuery): Promise<LogScan>;
  /** Matches lines against the pattern of a filter. */
  match(texts: readonly string[], filter: LogFilter, signal?: AbortSignal): Promise<TextMatches>;
}
