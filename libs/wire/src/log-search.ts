import { z } from 'zod';

import {
  EpochNs,
  LOG_PAGE_LINES_MAX,
  LogFilterSchema,
  LogHistogramSchema,
  LogLevelSchema,
} from '@skep/model/log-search-schemas';

/** One search reads at most this many logs of a node. */
export const SEARCHED_LOGS_MAX = 2_000;

/** The response arrives as `data`, with one {@link LogSearchProgress} per line. */
export const LogSearchOpen = z.strictObject({
  kind: z.literal('searchLogs'),
  logs: z
    .array(z.union([z.strictObject({ taskId: z.string() }), z.strictObject({ container: z.string() })]))
    .max(SEARCHED_LOGS_MAX),
  filter: LogFilterSchema,
  /** The range is from `sinceNs` to before `beforeNs`. */
  sinceNs: EpochNs.optional(),
  beforeNs: EpochNs.optional(),
  limit: z.int().min(1).max(LOG_PAGE_LINES_MAX),
  /** Continues after the page is full, to count all matches. */
  withHistogram: z.boolean(),
});
export type LogSearchOpen = z.infer<typeof LogSearchOpen>;

const FoundLine = z.object({
  /** An index into `logs`. */
  log: z.int().nonnegative(),
  tsNs: EpochNs,
  stream: z.enum(['stdout', 'stderr']),
  level: LogLevelSchema.nullable(),
  text: z.string(),
  marks: z.array(z.int()),
});
export type FoundLine = z.infer<typeof FoundLine>;

/** A node sends one at least every second. In the last one, a `searchedFromNs` other than `0` means that it stopped early. */
export const LogSearchProgress = z.object({
  /** The node's clock before it opened the logs. */
  startedAtMs: z.int(),
  /** Newest first, and older than the lines of earlier messages. */
  lines: z.array(FoundLine),
  /** All matches from this time on have been sent. Absent until the logs are open. */
  fromNs: EpochNs.optional(),
  /** No more lines follow. */
  isPageFull: z.boolean(),
  /** All matches from this time on have been counted. */
  searchedFromNs: EpochNs.optional(),
  /** The counts since the previous message. */
  histogram: LogHistogramSchema.optional(),
  /** The logs that could not be read since the previous message. */
  failures: z.array(z.object({ log: z.int().nonnegative(), code: z.string(), message: z.string() })),
});
export type LogSearchProgress = z.infer<typeof LogSearchProgress>;
