import { parseDurationMs } from '@skep/kernel';
import type { ScheduleSettings } from '@skep/model';
import { MANUAL_SCHEDULE } from '@skep/model/schedule-labels';
import { Cron } from 'croner';

export type Timing = Pick<ScheduleSettings, 'cron' | 'timeZone'>;

/** A parsed expression with its last result: no tick is after `fromMs` and before `nextMs`. */
interface CacheEntry {
  readonly cron: Cron;
  fromMs: number;
  nextMs: number | undefined;
}

const CACHE_MAX = 2000;
const SECOND_MS = 1000;
/** Accepts steps such as `5/15`. Lists and ranges of times run once when an hour repeats, as in Vixie cron. */
const DIALECT = { sloppyRanges: true, fixedTimeRule: 'no-wildcard' } as const;

/** Jobs that are due at the same time mostly share an expression, and a time zone conversion is slow. */
const cache = new Map<string, CacheEntry>();

function entryOf({ cron, timeZone }: Timing): CacheEntry {
  const key = `${timeZone} ${cron}`;
  let entry = cache.get(key);
  if (entry === undefined) {
    const zone = timeZone === 'UTC' ? { utcOffset: 0 } : { timezone: timeZone };
    // Without a callback, the library starts no timer.
    const parsed = new Cron(cron, { ...DIALECT, ...zone });
    entry = { cron: parsed, fromMs: Number.POSITIVE_INFINITY, nextMs: undefined };
    if (cache.size >= CACHE_MAX) {
      cache.clear();
    }
    cache.set(key, entry);
  }
  return entry;
}

/** Returns the interval of `@every DURATION`, if it is a positive number of whole seconds. */
export function intervalMsOf(cron: string): number | undefined {
  const [, text] = /^@every\s+(\S+)$/.exec(cron) ?? [];
  const parsed = text === undefined ? undefined : parseDurationMs(text);
  return parsed?.ok === true && parsed.value > 0 && parsed.value % SECOND_MS === 0 ? parsed.value : undefined;
}

/**
 * Returns the first scheduled time after `afterMs`, or undefined if there is none.
 * @throws Error for an invalid expression or time zone.
 */
export function nextTick(timing: Timing, afterMs: number): number | undefined {
  if (timing.cron === MANUAL_SCHEDULE) {
    return undefined;
  }
  const everyMs = intervalMsOf(timing.cron);
  if (everyMs !== undefined) {
    // Intervals count from the Unix epoch, so that a failover or a redeploy does not shift them.
    return (Math.floor(afterMs / everyMs) + 1) * everyMs;
  }
  const entry = entryOf(timing);
  if (afterMs < entry.fromMs || afterMs >= (entry.nextMs ?? Number.POSITIVE_INFINITY)) {
    // oxlint-disable-next-line no-restricted-globals -- the library takes a Date; the clock is not read
    entry.nextMs = entry.cron.nextRun(new Date(afterMs))?.getTime();
    entry.fromMs = afterMs;
  }
  return entry.nextMs;
}

/** Returns up to `count` scheduled times, starting with the tick `firstMs`. */
export function ticksFrom(timing: Timing, firstMs: number | undefined, count: number): number[] {
  return firstMs === undefined || count === 0
    ? []
    : [firstMs, ...ticksFrom(timing, nextTick(timing, firstMs), count - 1)];
}

/** Returns the last scheduled time from the tick `firstMs` to `untilMs`. It bisects, because a gap can have millions. */
export function lastTick(timing: Timing, firstMs: number, untilMs: number): number {
  let [foundMs, limitMs, probeMs] = [firstMs, untilMs, firstMs];
  while (limitMs - foundMs >= SECOND_MS) {
    const tickMs = nextTick(timing, probeMs);
    if (tickMs !== undefined && tickMs <= limitMs) {
      foundMs = tickMs;
    } else {
      limitMs = probeMs;
    }
    probeMs = Math.floor((foundMs + limitMs) / 2);
  }
  return foundMs;
}
