import { formatDurationMs, parseDurationMs } from '@skep/kernel/units';

/** Returns the text of a duration input, such as `1m30s`. It has only the two largest units. */
export function durationText(durationMs: number | undefined): string {
  return durationMs === undefined ? '' : formatDurationMs(durationMs).replaceAll(' ', '');
}

/** Returns the milliseconds of a duration input, or undefined if it is empty, invalid or out of range. */
export function durationIn(text: string, minMs: number, maxMs: number): number | undefined {
  const parsed = parseDurationMs(text.replaceAll(' ', ''));
  return parsed.ok && parsed.value >= minMs && parsed.value <= maxMs ? Math.round(parsed.value) : undefined;
}
