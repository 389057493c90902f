import { z } from 'zod';

import { LOG_LEVELS } from './log-level.ts';

/** The most lines that one page of a search may request. */
export const LOG_PAGE_LINES_MAX = 10_000;

/** Nanoseconds since the epoch as a decimal string, because a JSON number would lose precision. */
export const EpochNs = z.string().regex(/^(?:0|[1-9]\d{0,21})$/);

export const LogLevelSchema = z.enum(LOG_LEVELS);

export const LogFilterSchema = z.strictObject({
  pattern: z.string().max(1_000).optional(),
  isRegex: z.boolean().optional(),
  isCaseSensitive: z.boolean().optional(),
  levels: z.array(LogLevelSchema).max(LOG_LEVELS.length).readonly().optional(),
});

export const LogHistogramSchema = z.object({
  fromMs: z.int(),
  stepMs: z.int().positive(),
  bars: z.array(z.array(z.int()).max(LOG_LEVELS.length).readonly()).max(1_000).readonly(),
});
