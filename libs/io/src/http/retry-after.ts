const SECOND_MS = 1000;
/** About 30 years. A longer delay could overflow a date. */
const SECONDS_MAX = 1e9;

/**
 * Parses a Retry-After header (RFC 9110: seconds or a date) into a delay. Returns undefined if it is missing or
 * invalid.
 */
export function parseRetryAfter(header: string | undefined, nowMs: number): number | undefined {
  const text = header?.trim() ?? '';
  if (/^\d+$/.test(text)) {
    return Math.min(Number(text), SECONDS_MAX) * SECOND_MS;
  }
  // An HTTP date starts with the day name. Date.parse would also accept other strings.
  const atMs = /^[a-z]{3,9},? /i.test(text) ? Date.parse(text) : Number.NaN;
  return Number.isNaN(atMs) ? undefined : Math.max(atMs - nowMs, 0);
}
