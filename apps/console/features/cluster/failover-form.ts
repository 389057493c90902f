import { parseDurationMs } from '@skep/kernel/units';

export const DELAY_FIELDS = ['disconnectTimeoutMs', 'adoptionWindowMs', 'holdTimeoutMs'] as const;

export type DelayField = (typeof DELAY_FIELDS)[number];

const DELAY_MAX_MS = 86_400_000;

/** Returns a delay in milliseconds, or undefined if its text is invalid. */
export function parseDelay(text: string): number | undefined {
  const delay = parseDurationMs(text.trim());
  return delay.ok && delay.value >= 0 && delay.value <= DELAY_MAX_MS ? Math.round(delay.value) : undefined;
}
