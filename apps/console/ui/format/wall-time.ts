const MINUTE_MS = 60_000;

/** Date and hour as a clock on the wall shows them, `2026-12-21T22:13:20.123`: in UTC, or where the browser is. */
export function wallTime(ms: number, isUtc: boolean): string {
  const offsetMs = isUtc ? 0 : new Date(ms).getTimezoneOffset() * MINUTE_MS;
  return new Date(ms - offsetMs).toISOString().slice(0, -1);
}

/** The milliseconds of a time on the wall; NaN for what is none. */
export function fromWallTime(text: string, isUtc: boolean): number {
  return Date.parse(isUtc ? `${text}Z` : text);
}

/** The parts of a date that an hour needs beside it: none today, else the day, and the year when it is another. */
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
