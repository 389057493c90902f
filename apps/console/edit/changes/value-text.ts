/** Formats bytes in the syntax of forms and compose files, such as `512M`. */
export function bytesText(bytes: number | undefined): string {
  if (bytes === undefined) {
    return '';
  }
  const units = ['G', 'M', 'K'] as const;
  for (const [at, unit] of units.entries()) {
    const size = 1024 ** (units.length - at);
    if (bytes >= size && bytes % size === 0) {
      return `${String(bytes / size)}${unit}`;
    }
  }
  return String(bytes);
}

export function durationText(nanoseconds: number | undefined): string {
  if (nanoseconds === undefined) {
    return '';
  }
  return nanoseconds % 1e9 === 0 ? `${String(nanoseconds / 1e9)}s` : `${String(nanoseconds / 1e6)}ms`;
}

export function cpusText(nanos: number | undefined): string {
  return nanos === undefined ? '' : String(nanos / 1e9);
}

const DURATION_UNITS = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000 };

/** Formats a duration in the largest unit that keeps it exact. */
export function durationInput(ms: number): string {
  const [unit, size] = Object.entries(DURATION_UNITS).find(([, each]) => ms % each === 0) ?? ['ms', 1];
  return ms === 0 ? '0s' : `${String(ms / size)}${unit}`;
}

/** By the end of a field's path. A number of milliseconds above 30 years is a time. */
const UNITS: readonly (readonly [RegExp, (amount: number) => string])[] = [
  [/nanoCpus$/, (nanos) => `${cpusText(nanos)} CPU`],
  [
    /Bytes$/,
    (bytes) => (bytes < 0 ? '∞' : bytesText(bytes).replace(/\D?$/, (unit) => ` ${unit && `${unit}i`}B`)),
  ],
  [/Ns$/, (ns) => durationInput(ns / 1e6)],
  [/Micros$/, (micros) => durationInput(micros / 1e3)],
  [/Ms$/, (ms) => (ms > 1e12 && ms < 1e14 ? new Date(ms).toLocaleString('sv') : durationInput(ms))],
  [/Days$/, (days) => `${String(days)}d`],
  [/Percent$/, (percent) => `${String(percent)}%`],
  [/PerMille$/, (perMille) => `${String(perMille / 10)}%`],
  [/(?:file|tmpfs)\.mode$/, (mode) => `0${mode.toString(8)}`],
];

/** Twelve digits identify an image, as in the output of `docker images`. */
const DIGEST = /(@sha256:[\da-f]{12})[\da-f]{52}$/;

/** Formats a field's value for display. Numbers with units are exact, so that different values never look equal. */
export function valueText(path: string, value: unknown): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value ?? '').replace(/^""$/, '');
  const format = /^-?\d+$/.test(text) ? UNITS.find(([suffix]) => suffix.test(path))?.[1] : undefined;
  return format?.(Number(text)) ?? (path.endsWith('image') ? text.replace(DIGEST, '$1…') : text);
}
