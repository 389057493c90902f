import { z } from 'zod';

const DAY_MS = 86_400_000;

/** How long, and within which size, each node keeps the logs of tasks whose containers were removed. */
export const LogRetention = z.strictObject({
  /** Counted from the end of the task. 0 turns retention off. */
  periodMs: z
    .int()
    .min(0)
    .max(365 * DAY_MS, 'must be at most 365 days'),
  /** The total size per node. */
  maxBytes: z
    .int()
    .min(1024 ** 2, 'must be at least 1 MiB; to turn retention off, set the period to 0')
    .max(1024 ** 4, 'must be at most 1 TiB'),
});
export type LogRetention = z.infer<typeof LogRetention>;
