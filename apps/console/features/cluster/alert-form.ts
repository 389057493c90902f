export const PERCENT_FIELDS = [
  'cpuPercent',
  'memoryPercent',
  'diskPercent',
  'serviceCpuPercent',
  'serviceMemoryPercent',
] as const;

export type AlertField = (typeof PERCENT_FIELDS)[number] | 'durationMs';

/** The form shows the duration in minutes. */
export const unitOf = (name: AlertField): number => (name === 'durationMs' ? 60_000 : 1);

/** Returns the value of a field, or undefined if its text is invalid. */
export function parseAlertField(name: AlertField, text: string): number | undefined {
  const value = /^\d+$/.test(text.trim()) ? Number(text) : Number.NaN;
  const [min, max] = name === 'durationMs' ? [1, 1440] : [10, 100];
  const isOff = value === 0 && name !== 'durationMs' && name !== 'diskPercent';
  return isOff || (value >= min && value <= max) ? value * unitOf(name) : undefined;
}
