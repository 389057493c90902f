'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { TimeRange } from '../../logs/histogram.ts';
import { SPANS, isSpan, type LogSettings, type Span } from '../../logs/settings.ts';
import { usePreferences } from '../../ui/browser/preferences.ts';
import { Select } from '../../ui/controls/field.tsx';
import { fromWallTime, wallTime } from '../../ui/format/wall-time.ts';

const BETWEEN = 'between';
const YESTERDAY = 'yesterday';
const HOUR_MS = 3_600_000;

interface TimePickerProps {
  readonly settings: LogSettings;
  readonly onChange: (part: Partial<LogSettings>) => void;
}

/** Returns the previous calendar day, which can have 23 or 25 hours. */
function yesterday(isUtc: boolean): TimeRange {
  const startOfDay = (ms: number) => fromWallTime(`${wallTime(ms, isUtc).slice(0, 10)}T00:00`, isUtc);
  const toMs = startOfDay(Date.now());
  return { fromMs: startOfDay(toMs - 1), toMs };
}

export function TimePicker({ settings: { span, range: between }, onChange }: TimePickerProps) {
  const isUtc = usePreferences().time === 'utc';
  const t = useTranslations('logs');
  const [isReversed, setReversed] = useState(false);
  const choose = (range: TimeRange) => {
    const isOrdered = range.fromMs >= 0 && range.fromMs < range.toMs;
    setReversed(!isOrdered);
    if (isOrdered) {
      onChange({ range });
    }
  };
  return (
    <span className="inline-flex flex-wrap items-center gap-2">
      <Select
        aria-label={t('time')}
        value={between === undefined ? span : BETWEEN}
        onChange={({ target: { value } }) => {
          setReversed(false);
          if (isSpan(value)) {
            onChange({ span: value, range: undefined });
          } else {
            const nowMs = Date.now();
            onChange({
              range: value === YESTERDAY ? yesterday(isUtc) : { fromMs: nowMs - HOUR_MS, toMs: nowMs },
            });
          }
        }}
        className="h-7! w-auto!"
      >
        {(Object.keys(SPANS) as Span[]).map((each) => (
          <option key={each} value={each}>
            {t(`last.${each}`)}
          </option>
        ))}
        <option value={YESTERDAY}>{t('yesterday')}</option>
        <option value={BETWEEN}>{t('customRange')}</option>
      </Select>
      {between === undefined ? null : (
        <>
          <DateTimeInput
            label={t('from')}
            atMs={between.fromMs}
            onChange={(fromMs) => {
              choose({ ...between, fromMs });
            }}
          />
          <DateTimeInput
            label={t('to')}
            atMs={between.toMs}
            onChange={(toMs) => {
              choose({ ...between, toMs });
            }}
          />
          {isReversed ? (
            <span role="alert" className="text-bad">
              {t('reversed')}
            </span>
          ) : null}
        </>
      )}
    </span>
  );
}

interface DateTimeInputProps {
  readonly label: string;
  readonly atMs: number;
  readonly onChange: (ms: number) => void;
}

/** Date and time input. It commits on blur, because every keystroke yields a different valid date. */
function DateTimeInput({ label, atMs, onChange }: DateTimeInputProps) {
  const isUtc = usePreferences().time === 'utc';
  const text = wallTime(atMs, isUtc).slice(0, 19);
  return (
    <label className="inline-flex items-center gap-1.5 text-muted">
      {label}
      <input
        key={text}
        type="datetime-local"
        step={1}
        defaultValue={text}
        data-control=""
        onBlur={({ target }) => {
          const ms = fromWallTime(target.value, isUtc);
          // Compare as numbers, because the browser omits zero seconds.
          if (ms !== fromWallTime(text, isUtc) && Number.isFinite(ms)) {
            onChange(ms);
          }
        }}
        onKeyDown={({ key, currentTarget }) => {
          if (key === 'Enter') {
            currentTarget.blur();
          }
        }}
        className="h-7 rounded-sm border border-control/70 bg-bg px-2 text-sm text-text figures"
      />
    </label>
  );
}
