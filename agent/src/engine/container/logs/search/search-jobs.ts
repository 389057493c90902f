import type { LogFilter } from '@skep/model/log-search';

import type { ScanQuery, ScanResult, TextMatches } from '../../../api/log-scan.ts';
import type { ScannedFile } from './log-bytes.ts';
import type { ScanPosition } from './scan-step.ts';

interface LogJob {
  readonly files: readonly ScannedFile[];
  readonly query: ScanQuery;
}

/** A short piece of work for the search thread, which keeps no state between jobs. */
export type SearchJob =
  | (LogJob & { readonly kind: 'start' })
  | (LogJob & { readonly kind: 'step'; readonly end: number; readonly limit: number })
  | { readonly kind: 'match'; readonly filter: LogFilter; readonly texts: readonly string[] };

export interface JobResults {
  readonly start: ScanPosition;
  readonly step: ScanResult & ScanPosition;
  readonly match: TextMatches;
}

/** The thread sends `ready` once, and then one response per job. */
export type JobResponse =
  | 'ready'
  | { readonly result: JobResults[keyof JobResults] }
  | { readonly error: string };
