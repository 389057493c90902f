export interface BackoffPolicy {
  /** The delay before the first retry. */
  readonly baseMs: number;
  /** The default is no limit. */
  readonly maxMs?: number;
}

/**
 * Exponential backoff. Returns the delay before a retry; the first has the number 0.
 * @param random - a source of numbers in [0, 1). It adds jitter: the result is between 50% and 100% of the delay.
 */
export function backoffMs(
  retry: number,
  { baseMs, maxMs = Infinity }: BackoffPolicy,
  random?: () => number,
): number {
  const delayMs = Math.min(maxMs, baseMs * 2 ** retry);
  return random === undefined ? delayMs : delayMs * (0.5 + random() / 2);
}
