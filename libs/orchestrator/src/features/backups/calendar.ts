/* oxlint-disable no-restricted-globals -- these conversions do not read the clock */

/** Returns the year, month (1 to 12), day, hour, minute and second in UTC. */
export function utcTime(instantMs: number): number[] {
  return new Date(instantMs).toISOString().split(/\D/, 6).map(Number);
}

/** The inverse of {@link utcTime}. */
export function utcInstant([year = 0, month = 0, ...rest]: readonly number[]): number {
  return Date.UTC(year, month - 1, ...rest);
}
