const DURATION_UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1_000],
] as const;

/** Formats a duration for a text field, in the largest unit that keeps it exact. */
export function durationInput(ms: number): string {
  const [unit, unitMs] = DURATION_UNITS.find(([, each]) => ms % each === 0) ?? ['ms', 1];
  return `${String(ms / unitMs)}${unit}`;
}
