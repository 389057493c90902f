import type { ClusterRow } from '@skep/contract';
import { formatBytes, parseBytes, parseDurationMs } from '@skep/kernel/units';
import { DEFAULT_LOG_RETENTION } from '@skep/model/defaults';

import { durationInput } from '../../edit/changes/value-text.ts';

export type LogFields = Pick<ClusterRow, 'logDriver' | 'logRetention'>;

export interface LogForm {
  readonly driver: string;
  /** One `key=value` per line. */
  readonly options: string;
  readonly period: string;
  readonly size: string;
}

const PERIOD_MAX_MS = 365 * 86_400_000;

export function optionLines(options: Readonly<Record<string, string>> = {}): string[] {
  return Object.entries(options).map(([key, value]) => `${key}=${value}`);
}

export function formOfLogs({ logDriver, logRetention = DEFAULT_LOG_RETENTION }: LogFields): LogForm {
  const { periodMs, maxBytes } = logRetention;
  return {
    driver: logDriver.name,
    options: optionLines(logDriver.options).join('\n'),
    period: durationInput(periodMs),
    size: formatBytes(maxBytes),
  };
}

const linesOf = (text: string): string[] =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');

function optionsOf(text: string): Record<string, string> {
  return Object.fromEntries(
    linesOf(text).map((line) => [
      line.slice(0, line.indexOf('=')).trim(),
      line.slice(line.indexOf('=') + 1).trim(),
    ]),
  );
}

/** Returns the fields with an invalid syntax or range. The manager validates the driver's options. */
export function invalidLogFields({ options, period, size }: LogForm): (keyof LogForm)[] {
  const [periodMs, maxBytes] = [parseDurationMs(period), parseBytes(size)];
  return [
    ...(linesOf(options).every((line) => line.indexOf('=') > 0) ? [] : (['options'] as const)),
    ...(periodMs.ok && periodMs.value <= PERIOD_MAX_MS ? [] : (['period'] as const)),
    ...(maxBytes.ok && maxBytes.value >= 1024 ** 2 && maxBytes.value <= 1024 ** 4 ? [] : (['size'] as const)),
  ];
}

/** Returns a merge patch of the changed fields, so that concurrent changes are preserved. */
export function logPatch(base: LogForm, form: LogForm): Record<string, unknown> {
  const [periodMs, maxBytes] = [parseDurationMs(form.period), parseBytes(form.size)];
  const logRetention = {
    ...(form.period !== base.period && periodMs.ok ? { periodMs: Math.round(periodMs.value) } : {}),
    ...(form.size !== base.size && maxBytes.ok ? { maxBytes: maxBytes.value } : {}),
  };
  const removed = Object.fromEntries(Object.keys(optionsOf(base.options)).map((key) => [key, null]));
  const logDriver = { name: form.driver, options: { ...removed, ...optionsOf(form.options) } };
  return {
    ...(form.driver === base.driver && form.options === base.options ? {} : { logDriver }),
    ...(Object.keys(logRetention).length === 0 ? {} : { logRetention }),
  };
}
