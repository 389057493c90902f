/** A date and time of day, as year, month (1 to 12), day, hour, minute and second. */
type CalendarTime = readonly number[];

const FIELDS = ['year', 'month', 'day', 'hour', 'minute', 'second'] as const;

/** Returns a function that converts an instant to the calendar time of a time zone. */
export function calendarOf(timeZone: string): (instantMs: number) => CalendarTime {
  const numeric = Object.fromEntries(FIELDS.map((field) => [field, 'numeric']));
  const format = new Intl.DateTimeFormat('en', { timeZone, hourCycle: 'h23', ...numeric });
  return (instantMs) => {
    const parts = format.formatToParts(instantMs);
    return FIELDS.map((field) => Number(parts.find(({ type }) => type === field)?.value));
  };
}

let utc: ReturnType<typeof calendarOf> | undefined;

/** The calendar time in UTC. The formatter is created on first use, because it loads locale data. */
export function utcTime(instantMs: number): CalendarTime {
  utc ??= calendarOf('UTC');
  return utc(instantMs);
}

/** The inverse of {@link utcTime}. Pure packages cannot use `Date`. */
export function utcInstant(time: CalendarTime): number {
  const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = time;
  // Years start in March here, so the leap day is the last day of a year.
  const years = month > 2 ? year : year - 1;
  const leapDays = Math.floor(years / 4) - Math.floor(years / 100) + Math.floor(years / 400);
  const dayOfYear = Math.floor((153 * ((month + 9) % 12) + 2) / 5) + day - 1;
  const days = years * 365 + leapDays + dayOfYear - 719_468;
  return (((days * 24 + hour) * 60 + minute) * 60 + second) * 1000;
}
