import type { ImageHealthcheckConfig } from '@skep/oci';

// Image scanners parse the history of an image, so values are formatted as Go's `%q` formats them in Docker.

export function quotedList(words: readonly string[]): string {
  return `[${words.map((word) => JSON.stringify(word)).join(' ')}]`;
}

export function formatHealthcheck(check: ImageHealthcheckConfig): string {
  const times = [check.intervalMs, check.timeoutMs, check.startPeriodMs, check.startIntervalMs];
  const durations = times.map((ms) => `"${goDuration(ms)}"`).join(' ');
  return `&{${quotedList(check.test)} ${durations} '${goRune(check.retries)}'}`;
}

function goDuration(ms: number): string {
  if (ms > 0 && ms < 1000) {
    return `${ms}ms`;
  }
  const minutes = Math.floor(ms / 60_000);
  const hours = minutes >= 60 ? `${Math.floor(minutes / 60)}h` : '';
  return `${hours}${minutes > 0 ? `${minutes % 60}m` : ''}${(ms % 60_000) / 1000}s`;
}

function goRune(code: number): string {
  return code >= 32
    ? String.fromCharCode(code).toWellFormed()
    : `\\${'abtnvfr'[code - 7] ?? `x${code.toString(16).padStart(2, '0')}`}`;
}
