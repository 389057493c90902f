const MINUTE_MS = 60_000;

/** Formats a wall-clock time such as `2026-12-21T22:13:20.123`, in UTC or in the browser's time zone. */
export function wallTime(ms: number, isUtc: boolean): string {
  const offsetMs = isUtc ? 0 : new Date(ms).getTimezoneOffset() * MINUTE_MS;
  return new Date(ms - offsetMs).toISOString().slice(0, -1);
}

/** Parses a wall-clock time into milliseconds. Returns NaN for invalid input. */
export function fromWallTime(text: string, isUtc: boolean): number {
  return Date.parse(isUtc ? `${text}Z` : text);
}

/** The date parts to show with a time: none for today, otherwise the day, and the year if it differs. */
type DayParts = Readonly<Partial<{ year: 'numeric'; month: 'short'; day: 'numeric' }>>;

export function dayParts(atMs: number, nowMs: number, isUtc: boolean): DayParts {
  const at = wallTime(atMs, isUtc);
  const now = wallTime(nowMs, isUtc);
  if (at.slice(0, 10) === now.slice(0, 10)) {
    return {};
  }
  const day = { month: 'short', day: 'numeric' } as const;
  return at.slice(0, 4) === now.slice(0, 4) ? day : { ...day, year: 'numeric' };
}
