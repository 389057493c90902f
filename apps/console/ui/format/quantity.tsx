'use client';

import { Fragment } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import { useAtTime, useNow } from '../../live/clock.ts';
import { usePreferences } from '../browser/preferences.ts';
import { Tooltip } from '../popups/tooltip.tsx';
import { scaleCpus, scaleShare } from './small-amounts.ts';
import { dayParts } from './wall-time.ts';

const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'] as const;

/** Splits a number of bytes into a readable number and an IEC unit. */
export function scaleBytes(bytes: number): {
  readonly value: number;
  readonly unit: string;
  readonly digits: number;
} {
  let value = bytes;
  let at = 0;
  while (value >= 1024 && at < BYTE_UNITS.length - 1) {
    value /= 1024;
    at += 1;
  }
  return { value, unit: BYTE_UNITS[at] ?? 'B', digits: value < 10 && at > 0 && value % 1 !== 0 ? 1 : 0 };
}

/** Returns a function that formats bytes as a string, for labels and messages. */
export function useBytesText(): (bytes: number) => string {
  const format = useFormatter();
  return (bytes) => {
    const { value, unit, digits } = scaleBytes(bytes);
    return `${format.number(value, { maximumFractionDigits: digits })} ${unit}`;
  };
}

export function Bytes({
  value,
  isPerSecond = false,
}: {
  readonly value: number;
  readonly isPerSecond?: boolean;
}) {
  const format = useFormatter();
  const scaled = scaleBytes(value);
  return (
    <span className="whitespace-nowrap figures">
      {format.number(scaled.value, { maximumFractionDigits: scaled.digits })}
      <span className="text-muted">{` ${scaled.unit}${isPerSecond ? '/s' : ''}`}</span>
    </span>
  );
}

/** Returns a function that formats a number of CPUs as a number and a unit. See {@link scaleCpus}. */
export function useCpusParts(): (
  cpus: number,
  reference?: number,
) => readonly [number: string, unit: string] {
  const format = useFormatter();
  const t = useTranslations('common');
  return (cpus, reference) => {
    const { prefix, value, digits } = scaleCpus(cpus, reference);
    return [prefix + format.number(value, { maximumFractionDigits: digits }), t('cpu')];
  };
}

/** Returns a function that formats a fraction in whole percent, and a small one as `<1%`. */
export function usePercentText(): (share: number) => string {
  const format = useFormatter();
  return (share) => {
    const { prefix, value } = scaleShare(share);
    return prefix + format.number(value, { style: 'percent', maximumFractionDigits: 0 });
  };
}

export function Cpus({ nanos }: { readonly nanos: number }) {
  const [number, unit] = useCpusParts()(nanos / 1e9);
  return (
    <span className="whitespace-nowrap figures">
      {number}
      <span className="text-muted">{` ${unit}`}</span>
    </span>
  );
}

/** Returns a function that formats a duration with at most two units, such as `1 h 12 min`. */
export function useDuration(): (milliseconds: number) => string {
  const t = useTranslations('common.duration');
  return (milliseconds) => {
    const seconds = Math.max(0, Math.round(milliseconds / 1_000));
    if (milliseconds > 0 && milliseconds < 1_000) {
      return t('milliseconds', { count: Math.round(milliseconds) });
    }
    if (seconds < 60) {
      return t('seconds', { count: seconds });
    }
    const minutes = Math.floor(seconds / 60);
    if (minutes < 60) {
      return seconds % 60 === 0 || minutes > 9
        ? t('minutes', { count: minutes })
        : `${t('minutes', { count: minutes })} ${t('seconds', { count: seconds % 60 })}`;
    }
    const hours = Math.floor(minutes / 60);
    if (hours < 48) {
      return minutes % 60 === 0 || hours > 9
        ? t('hours', { count: hours })
        : `${t('hours', { count: hours })} ${t('minutes', { count: minutes % 60 })}`;
    }
    return t('days', { count: Math.floor(hours / 24) });
  };
}

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;
const CLOCK = { hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23' } as const;

/** Returns a function that formats a time with seconds, and with the date unless it is today. */
export function useClock(): (atMs: number) => string {
  const format = useFormatter();
  const isUtc = usePreferences().time === 'utc';
  const nowMs = useNow(MINUTE_MS);
  return (atMs) => format.dateTime(atMs, { ...dayParts(atMs, nowMs, isUtc), ...CLOCK });
}

interface ClockProps {
  readonly atMs: number;
  /** Omits the date, for lists that have date headings. */
  readonly isTimeOnly?: boolean;
}

export function Clock({ atMs, isTimeOnly = false }: ClockProps) {
  const format = useFormatter();
  const clock = useClock();
  return (
    <time dateTime={new Date(atMs).toISOString()} className="whitespace-nowrap figures">
      {isTimeOnly ? format.dateTime(atMs, CLOCK) : clock(atMs)}
    </time>
  );
}

export function DateTime({ atMs, hasSeconds }: { readonly atMs: number; readonly hasSeconds?: boolean }) {
  const format = useFormatter();
  const timeStyle = hasSeconds === true ? 'medium' : 'short';
  return (
    <time dateTime={new Date(atMs).toISOString()} className="figures">
      {format.dateTime(atMs, { dateStyle: 'medium', timeStyle, hourCycle: 'h23' })}
    </time>
  );
}

/** Rounds an age down to its largest unit: seconds, minutes or hours. */
function roundAge(ageMs: number): number {
  if (ageMs < MINUTE_MS) {
    return ageMs;
  }
  return ageMs < HOUR_MS ? ageMs - (ageMs % MINUTE_MS) : ageMs - (ageMs % HOUR_MS);
}

/** Shows a relative or absolute time, according to the user's preference. The tooltip has the full date. */
export function RelTime({ atMs }: { readonly atMs: number }) {
  const format = useFormatter();
  const { time } = usePreferences();
  const t = useTranslations('common');
  const ageMs = useAtTime(1_000, (nowMs) => roundAge(nowMs - atMs));
  const duration = useDuration();
  // Reproducible images have the epoch as their date, and Go's zero time is before it.
  if (atMs <= 0) {
    return <Fragment>{t('unknownTime')}</Fragment>;
  }
  const full = format.dateTime(atMs, { dateStyle: 'medium', timeStyle: 'long', hourCycle: 'h23' });
  const text =
    time === 'relative'
      ? ageMs < 5_000
        ? t('justNow')
        : t('ago', { age: duration(ageMs) })
      : format.dateTime(atMs, { month: 'short', day: 'numeric', ...CLOCK });
  return (
    <Tooltip text={full}>
      <time dateTime={new Date(atMs).toISOString()} className="whitespace-nowrap figures">
        {text}
      </time>
    </Tooltip>
  );
}

export function MutedTime({ atMs }: { readonly atMs: number }) {
  return (
    <span className="text-muted">
      <RelTime atMs={atMs} />
    </span>
  );
}
